// MariaDB's isolation levels: seaworthy-chaos run --system mariadb --isolation LEVEL [--variant snapshot]
import { connectLines, defineTest } from '@seaworthy/chaos/runner';

import { load, sqlClient } from './sql-client.mjs';

/** @import { SystemDescription, TestDefinition } from '@seaworthy/chaos/runner' */

/** @param {string} dataDir */
const server = (dataDir) => ['mariadbd', '--no-defaults', `--datadir=${dataDir}`, `--tmpdir=${dataDir}`];

/** @type {(snapshotIsolation: string) => SystemDescription} */
export const system = (snapshotIsolation) => ({
  name: 'mariadb',
  requires: {
    mariadbd: 'apt-get install mariadb-server-core',
    mariadb: 'apt-get install mariadb-client-core',
    sh: 'apt-get install dash',
  },
  ports: { sql: 3306 },
  user: 'nobody',
  // A server that is killed soon after it has created its files cannot start again.
  setUp: ({ dataDir, run }) => run([...server(dataDir), '--bootstrap'], { input: 'CREATE DATABASE test;\n' }),
  command: ({ host, ports, dataDir }) => [
    ...server(dataDir),
    ...[`--bind-address=${host}`, `--port=${ports.sql}`, '--socket=', '--skip-name-resolve'],
    ...['--skip-grant-tables', `--innodb-snapshot-isolation=${snapshotIsolation}`],
  ],
});

/**
 * The `mariadb` program must not reconnect by itself, or it would run the remaining statements outside their
 * transaction.
 * @type {import('./sql-client.mjs').Connect}
 */
async function connect({ host, port }, _context, level) {
  const mariadb = await connectLines([
    ...['sh', '-c', 'exec mariadb --no-defaults "$@" test 2>&1', 'sh'],
    ...['--protocol=tcp', `--host=${host}`, `--port=${port}`, '--connect-timeout=4', '--skip-reconnect'],
    ...['--batch', '--unbuffered', '--skip-column-names', '--force'],
  ]);
  /** @param {string} statement */
  async function query(statement) {
    mariadb.write(`${statement}; SELECT 'END';\n`);
    const rows = [];
    let refusal;
    for (let line; (line = await mariadb.next()) !== 'END'; rows.push(line)) {
      const [, code, sqlState, message] = /^ERROR (\d+) \((\w+)\).*?: (.*)/.exec(line) ?? [];
      if (code === undefined) continue;
      // Error codes of 2000 and above come from the client program and not from the server, such as for a lost
      // connection.
      if (Number(code) >= 2000) {
        mariadb.close();
        throw new Error(message);
      }
      refusal = Object.assign(new Error(message), { sqlState });
    }
    if (refusal !== undefined) throw refusal;
    return rows;
  }
  await query(`SET SESSION TRANSACTION ISOLATION LEVEL ${level}`);
  return { query, close: mariadb.close };
}

/** @type {TestDefinition} */
const test = {
  ...load,
  nodes: 1,
  client: sqlClient(connect, 'ON DUPLICATE KEY UPDATE'),
  nemesis: ['kill', 'pause'],
};

/** INVALID at `snapshot-isolation`: in REPEATABLE READ, a write acts on the latest row and not on the snapshot. */
export default defineTest({ ...test, system: system('OFF') });

/** With `innodb_snapshot_isolation`, such a write is refused. */
export const snapshot = defineTest({ ...test, system: system('ON') });
