// "MariaDB Galera Cluster 12.1.2" (2026), https://jepsen.io/analyses/mariadb-galera-cluster-12.1.2
import { existsSync } from 'node:fs';

import { defineTest, workloads } from '@seaworthy/chaos/runner';
import mysql from 'mysql2/promise';

/** @import { Connection, Endpoint, SystemDescription } from '@seaworthy/chaos/runner' */

/** @param {string} dataDir */
const server = (dataDir) => ['--no-defaults', `--datadir=${dataDir}`, '--innodb-log-file-size=8M'];

/** @type {(syncWait: number) => SystemDescription} */
const system = (syncWait) => ({
  name: 'galera',
  requires: { 'mariadb-install-db': 'apt-get install mariadb-server', rsync: 'apt-get install rsync' },
  needsOwnAddress: true,
  ports: { sql: 3306 },
  user: 'nobody',
  // Galera suspects a node after 5 s. Faults in quicker succession can leave it without a primary component for good.
  electionTimeoutMs: 5000,
  // Only the first node is set up. The other nodes copy its files when they join.
  setUp: ({ index, dataDir, run }) => index === 0 && run(['mariadb-install-db', ...server(dataDir)]),
  command: ({ host, index, nodes, dataDir }) => [
    ...['mariadbd', ...server(dataDir), `--bind-address=${host}`, '--socket=', '--skip-name-resolve'],
    ...['--skip-grant-tables', '--binlog-format=ROW', '--wsrep-on', `--wsrep-node-address=${host}`],
    ...['--wsrep-provider=/usr/lib/galera/libgalera_smm.so', `--wsrep-sync-wait=${syncWait}`],
    // After a total outage, the nodes do not know their log positions. Automatic recovery could then restart the
    // cluster from a node that lags behind.
    '--wsrep-provider-options=gcache.size=16M;pc.recovery=false',
    `--wsrep-cluster-address=gcomm://${nodes.map((node) => node.host)}`,
    ...(index === 0 && !existsSync(`${dataDir}/grastate.dat`) ? ['--wsrep-new-cluster'] : []),
  ],
});

/** @type {(node: Endpoint) => Promise<Connection>} */
async function client({ host, port }) {
  const sql = await mysql.createConnection({ host, port, user: 'root', database: 'test', rowsAsArray: true });
  // The next query reports a lost connection too, so the event adds nothing.
  sql.on('error', () => {});
  // A node outside the primary component refuses this query. The operation then fails, instead of having an unknown
  // outcome.
  await sql
    .query('SELECT 1 FROM mysql.db')
    .catch((/** @type {Error} */ error) => sql.end().then(() => Promise.reject(error)));
  return {
    setup: () => sql.query('CREATE TABLE IF NOT EXISTS sets (k varchar(32), v int, PRIMARY KEY (k, v))'),
    async invoke({ f, key, value }) {
      if (f === 'add') {
        await sql.query('INSERT INTO sets VALUES (?, ?)', [key, value]);
        return { type: 'ok' };
      }
      const [rows] = await sql.query('SELECT v FROM sets WHERE k = ?', [key]);
      return { type: 'ok', value: /** @type {any[]} */ (rows).flat() };
    },
    close: () => sql.destroy(),
  };
}

const workload = workloads.set({ consistency: 'linearizable', keys: 1, operationsPerKey: 30 });
// A read must follow a commit within milliseconds, so the clients share one set and hardly pause.
const load = { rate: 500, concurrency: 6, minOperations: 100, tolerates: 0 };
// A cluster that has lost its majority waits for an operator, so each fault hits a single node.
const nemesis = ['single'];
const test = { ...load, client, workload, nemesis, timeLimit: 75, startTimeoutMs: 90_000 };

/** INVALID: a stale read. A commit returns before the other nodes have applied it, and they read without waiting. */
export default defineTest({ ...test, system: system(0) });

/** VALID: with `wsrep_sync_wait`, a node applies all earlier commits before it reads. */
export const safe = defineTest({ ...test, system: system(1) });
