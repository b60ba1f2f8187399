// "MySQL 8.0.34" (Jepsen, 2023), https://jepsen.io/analyses/mysql-8.0.34
// InnoDB's REPEATABLE READ allows lost updates and read skew (G-single), in MariaDB too, since a write acts
// on the latest row and not on the snapshot. That takes no fault, only transactions that overlap.
import { defineTest } from '@seaworthy/chaos/runner';
import { createConnection } from 'mysql2/promise';

import { system } from '../mariadb.mjs';
import { load, sqlClient } from '../sql-client.mjs';

/** @import { TestDefinition } from '@seaworthy/chaos/runner' */

/** @type {import('../sql-client.mjs').Connect} */
async function connect({ host, port }, _context, level) {
  const connection = await createConnection({ host, port, database: 'test', rowsAsArray: true });
  // A broken connection also rejects the next query, so the event needs no handling.
  connection.on('error', () => {});
  /** @param {string} statement */
  async function query(statement) {
    const [rows] = await connection.query(statement);
    return Array.isArray(rows) ? /** @type {any[]} */ (rows).map(([first]) => first) : [];
  }
  await query(`SET SESSION TRANSACTION ISOLATION LEVEL ${level}`);
  return { query, close: () => connection.destroy() };
}

/** @type {TestDefinition} */
const test = {
  ...load,
  nodes: 1,
  client: sqlClient(connect, 'ON DUPLICATE KEY UPDATE'),
  isolation: 'snapshot-isolation',
  rate: 300,
  timeLimit: 30,
};

/** INVALID: two transactions read the same version of a row, and both change it. */
export default defineTest({ ...test, system: system('OFF') });

/** VALID: with `innodb_snapshot_isolation`, MariaDB refuses the second change. */
export const safe = defineTest({ ...test, system: system('ON') });
