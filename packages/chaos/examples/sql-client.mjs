// A client of list-append, rw-register and bank for any SQL database. It keeps all keys in one table.

/** @import { Client, ConnectionContext, Endpoint, TestDefinition } from '@seaworthy/chaos/runner' */

/** @typedef {{ query(statement: string): Promise<string[]>, close(): unknown }} Session */
/** @typedef {(node: Endpoint, context: ConnectionContext, level: string) => Promise<Session>} Connect */

/**
 * `connect(node, context, level)` opens a session at that SQL level, and gives `query` and `close`. `query` resolves with
 * the first column of each row; if the server refused the statement, its error has a `sqlState`.
 * `onConflict` makes an INSERT update the row that is there.
 * @type {(connect: Connect, onConflict: string) => Client}
 */
export const sqlClient = (connect, onConflict) => async (node, context) => {
  const { query, close } = await connect(node, context, sqlLevel(context.isolation));
  /** @param {string} k */
  const read = async (k) => (await query(`SELECT v FROM txn WHERE k = ${k}`))[0] ?? null;
  /** @type {(k: string, v: unknown, next?: string) => Promise<unknown>} */
  const write = (k, v, next = `'${v}'`) =>
    query(`INSERT INTO txn VALUES (${k}, '${v}') ${onConflict} v = ${next}`);

  /** @type {Record<string, (value: any) => Promise<any>>} */
  const functions = {
    async txn(steps) {
      for (const step of steps) {
        const [f, k, v] = step;
        if (f === 'r') step[2] = JSON.parse(await read(k));
        if (f === 'w') await write(k, v);
        if (f === 'append') await write(k, `[${v}]`, `replace(txn.v, ']', ',${v}]')`);
      }
      return steps;
    },
    async init(balances) {
      for (const [k, balance] of Object.entries(balances)) await write(k, balance, 'txn.v');
    },
    async transfer({ from, to, amount }) {
      const [source, target] = [Number(await read(from)), Number(await read(to))];
      if (source < amount) throw new RangeError('the source has too little');
      await write(from, source - amount);
      await write(to, target + amount);
    },
    read: () => query('SELECT v FROM txn ORDER BY k'),
  };

  return {
    setup: () => query('CREATE TABLE IF NOT EXISTS txn (k integer PRIMARY KEY, v text)'),
    async invoke({ f, value }) {
      let isCommitting = false;
      try {
        await query('BEGIN');
        const result = await functions[f](value);
        isCommitting = true;
        await query('COMMIT');
        return { type: 'ok', value: result };
      } catch (/** @type {any} */ error) {
        // Once COMMIT is sent, only a serialization failure says that nothing was committed. A throw counts as `info`.
        if (isCommitting && error.sqlState !== '40001') throw error;
        if (error.sqlState === undefined && !(error instanceof RangeError)) throw error;
        await query('ROLLBACK');
        return { type: 'fail', error: error.message };
      }
    },
    close,
  };
};

/** SQL has no name for snapshot isolation or for the levels just below it. Databases offer these as REPEATABLE READ. */
function sqlLevel(isolation = 'serializable') {
  if (isolation.endsWith('serializable')) return 'SERIALIZABLE';
  if (isolation.endsWith('read-uncommitted')) return 'READ UNCOMMITTED';
  return isolation.endsWith('read-committed') ? 'READ COMMITTED' : 'REPEATABLE READ';
}

/**
 * Anomalies need transactions that overlap, so the clients hardly pause.
 * @type {TestDefinition}
 */
export const load = {
  workload: 'list-append',
  rate: 1000,
  concurrency: 10,
  minOperations: 100,
  timeLimit: 20,
};
