// One PostgreSQL from the PATH, whose clients commit in two phases.
import { connectLines, defineTest } from '@seaworthy/chaos/runner';

import postgres from './postgres.mjs';

const { system } = postgres.definition;

/** `query` resolves with the lines of the result. After an error psql exits, and the runner connects again. */
export async function connect({ host, port }) {
  const url = `postgresql://postgres@${host}:${port}?connect_timeout=4`;
  const psql = await connectLines(['psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', url]);
  async function query(statements) {
    psql.write(`${statements};\n\\echo END\n`);
    const rows = [];
    for (let line = await psql.next(); line !== 'END'; line = await psql.next()) rows.push(line);
    return rows;
  }
  return { query, close: psql.close };
}

async function client(node) {
  const { query, close } = await connect(node);
  return {
    setup: () =>
      query('CREATE TABLE IF NOT EXISTS elements (key text, element integer, UNIQUE (key, element))'),
    async invoke({ f, key, value }) {
      if (f === 'read')
        return { type: 'ok', value: await query(`SELECT element FROM elements WHERE key = '${key}'`) };
      await query(`BEGIN; INSERT INTO elements VALUES ('${key}', ${value}); PREPARE TRANSACTION '${value}'`);
      await query(`COMMIT PREPARED '${value}'`);
      return { type: 'ok' };
    },
    close,
  };
}

// A transaction whose client has lost its connection between the phases stays prepared.
const command = (node) => [...system.command(node), '-c', 'max_prepared_transactions=1000'];

export default defineTest({ system: { ...system, command }, nodes: 1, client, workload: 'set' });
