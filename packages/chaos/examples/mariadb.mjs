// MariaDB's isolation levels: seaworthy-chaos run --system mariadb --isolation LEVEL [--variant snapshot]
import { connectLines, defineTest } from '@seaworthy/chaos';

import { load, sqlClient } from './sql-client.mjs';

const system = (snapshotIsolation) => ({
  name: 'mariadb',
  requires: {
    mariadbd: 'apt-get install mariadb-server-core',
    mariadb: 'apt-get install mariadb-client-core',
  },
  ports: { sql: 3306 },
  user: 'nobody',
  command: ({ host, ports, dataDir }) => [
    ...[
      'mariadbd',
      '--no-defaults',
      `--datadir=${dataDir}`,
      `--tmpdir=${dataDir}`,
      '--innodb-log-file-size=8M',
    ],
    ...[
      `--bind-address=${host}`,
      `--port=${ports.sql}`,
      '--socket=',
      '--skip-grant-tables',
      '--skip-name-resolve',
    ],
    `--innodb-snapshot-isolation=${snapshotIsolation}`,
  ],
});

/** The program must not reconnect by itself: it would go on with the rest of a transaction, outside of it. */
async function connect({ host, port }, _context, level) {
  const mariadb = await connectLines([
    ...[
      'sh',
      '-c',
      'exec "$@" 2>&1',
      'sh',
      'mariadb',
      '--no-defaults',
      '--protocol=tcp',
      '-h',
      host,
      '-P',
      `${port}`,
    ],
    ...[
      '--batch',
      '--unbuffered',
      '--skip-column-names',
      '--force',
      '--skip-reconnect',
      '--connect-timeout=4',
    ],
  ]);
  async function query(statement) {
    mariadb.write(`${statement}; SELECT 'END';\n`);
    const rows = [];
    let refusal;
    for (let line; (line = await mariadb.next()) !== 'END'; rows.push(line)) {
      const [, code, sqlState] = /^ERROR (\d+) \((\w+)\)/.exec(line) ?? [];
      // Codes from 2000 are the program's own, such as for a lost connection.
      if (code >= 2000) throw new Error(line);
      if (code !== undefined)
        refusal = Object.assign(new Error(line.replace(/ at line \d+/, '')), { sqlState });
    }
    if (refusal !== undefined) throw refusal;
    return rows;
  }
  try {
    await query(
      `CREATE DATABASE IF NOT EXISTS test; USE test; SET SESSION TRANSACTION ISOLATION LEVEL ${level}`,
    );
  } catch (error) {
    mariadb.close();
    throw error;
  }
  return { query, close: mariadb.close };
}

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
