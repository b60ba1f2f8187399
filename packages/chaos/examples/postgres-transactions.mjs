// PostgreSQL's isolation levels: seaworthy-chaos run --system postgres --workload list-append --isolation LEVEL
import { connectLines } from '@seaworthy/chaos/runner';

import registers, { bin } from './postgres.mjs';
import { load, sqlClient } from './sql-client.mjs';

/** @import { Endpoint } from '@seaworthy/chaos/runner' */

/**
 * psql exits when it loses the connection.
 * @type {(node: Endpoint, level: string) => Promise<import('./sql-client.mjs').Session>}
 */
async function connect({ host, port }, level) {
  const url = `postgresql://postgres@${host}:${port}?connect_timeout=4`;
  const psql = await connectLines([bin('psql'), '-XAtq', '-v', 'VERBOSITY=sqlstate', url]);
  /** @param {string} statement */
  async function query(statement) {
    psql.write(`${statement};\n\\echo END :SQLSTATE :LAST_ERROR_MESSAGE\n`);
    const rows = [];
    for (;;) {
      const line = await psql.next().catch(withoutEarlierErrors);
      const [, sqlState, message] = /^END (\w+) ?(.*)/.exec(line) ?? [];
      if (sqlState === '00000') return rows;
      if (sqlState !== undefined) throw Object.assign(new Error(message), { sqlState });
      rows.push(line);
    }
  }
  // By default, a deadlock holds its locks for a second, and all clients queue up behind it.
  await query("SET deadlock_timeout = '10ms'");
  await query(`SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL ${level}`);
  return { query, close: psql.close };
}

/**
 * When psql exits, the error contains the end of its standard error output. This removes the errors of earlier
 * statements.
 * @type {(error: Error) => never}
 */
function withoutEarlierErrors({ message }) {
  throw new Error(message.replace(/^.*ERROR: +\w+\n/s, ''));
}

/** @param {(node: Endpoint, nodes: readonly Endpoint[]) => Endpoint} nodeOf */
const client = (nodeOf) =>
  sqlClient((node, { nodes }, level) => connect(nodeOf(node, nodes), level), 'ON CONFLICT (k) DO UPDATE SET');

/** VALID at each level but `repeatable-read`: PostgreSQL's level of that name is snapshot isolation. */
export default registers.with({ ...load, client: client((_node, [primary]) => primary) });

/** Half of the clients use the replica. VALID at `snapshot-isolation`, INVALID at `strong-snapshot-isolation`. */
export const replicaReads = registers.with({ ...load, client: client((node) => node) });
