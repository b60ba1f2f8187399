// PostgreSQL with an asynchronous replica: seaworthy-chaos run --system postgres [--variant replica-reads]
import { existsSync, readdirSync } from 'node:fs';

import { connectLines, defineTest } from '@seaworthy/chaos/runner';

/** @import { Client, SystemDescription, TestDefinition } from '@seaworthy/chaos/runner' */

// Debian keeps the server's programs off the PATH.
const [version] = existsSync('/usr/lib/postgresql') ? readdirSync('/usr/lib/postgresql').slice(-1) : [];
/** @param {string} name */
export const bin = (name) => (version ? `/usr/lib/postgresql/${version}/bin/${name}` : name);

/** @type {SystemDescription} */
const system = {
  name: 'postgres',
  requires: { [bin('postgres')]: 'apt-get install postgresql', sh: 'apt-get install dash' },
  ports: { sql: 5432 },
  user: 'postgres',
  leadership: 'fixed',
  async setUp({ index, nodes: [primary], run, write }) {
    const from = `postgresql://postgres@${primary.host}:${primary.ports.sql}`;
    const copy = 'until "$0" --checkpoint fast --no-sync -R -D db -d "$1"; do sleep 0.2; done';
    if (index > 0) return await run(['sh', '-c', copy, bin('pg_basebackup'), from]);
    await run([bin('initdb'), '--no-sync', '--username', 'postgres', 'db']);
    await write('db/pg_hba.conf', 'host all all all trust\nhost replication all all trust\n');
  },
  command: ({ host, ports }) => [
    ...[bin('postgres'), '-D', 'db', '-h', host, '-p', ports.sql, '-k', ''],
    ...['-c', 'wal_retrieve_retry_interval=200', '-c', 'dynamic_shared_memory_type=mmap'],
  ],
};

/**
 * Each statement must print one line. After an error psql exits, and the runner connects again.
 * @type {(readsFromReplica: boolean) => Client}
 */
const client =
  (readsFromReplica) =>
  async (node, { nodes: [primary] }) => {
    const { host, port } = readsFromReplica ? node : primary;
    const psql = await connectLines([
      bin('psql'),
      '-XAt',
      '-v',
      'ON_ERROR_STOP=1',
      `postgresql://postgres@${host}:${port}`,
    ]);
    /** @param {string} statement */
    const sql = (statement) => (psql.write(`${statement};\n`), psql.next());
    return {
      setup: () => sql('CREATE TABLE IF NOT EXISTS registers (key text PRIMARY KEY, value integer)'),
      async invoke({ f, key, value }) {
        if (f === 'read') {
          const found = await sql(`SELECT max(value) FROM registers WHERE key = '${key}'`);
          return { type: 'ok', value: found === '' ? null : Number(found) };
        }
        if (port !== primary.port || host !== primary.host)
          return { type: 'fail', error: 'a replica is read-only' };
        if (f === 'cas') {
          const [expected, next] = /** @type {number[]} */ (value);
          const tag = await sql(
            `UPDATE registers SET value = ${next} WHERE key = '${key}' AND value = ${expected}`,
          );
          return { type: 'ok', value: tag === 'UPDATE 1' };
        }
        await sql(
          `INSERT INTO registers VALUES ('${key}', ${value}) ON CONFLICT (key) DO UPDATE SET value = ${value}`,
        );
        return { type: 'ok' };
      },
      close: psql.close,
    };
  };

/** @type {TestDefinition} */
const test = {
  system,
  nodes: 2,
  workload: 'register',
  tolerates: 0,
  nemesis: ['partition-one', 'kill', 'pause'],
  timeLimit: 20,
};

/** VALID: all operations go to the primary. */
export default defineTest({ ...test, client: client(false) });

/** INVALID: the replica lags behind the primary, the more so when it is cut off. */
export const replicaReads = defineTest({ ...test, client: client(true) });
