import { setTimeout as delay } from 'node:timers/promises';

import { createPool, sql } from 'slonik';

import { serve } from '../shared/service.mjs';

const pool = await createPool('postgresql://postgres@postgres/postgres');

async function timeout() {
  await delay(5000);
  throw new Error('PostgreSQL was silent for 5 s.');
}

/**
 * Adds a timeout on the client, because Slonik's own statement timeout is enforced only by the server. The error makes
 * the pool close the connection.
 */
const withConnection = (use) => pool.connect((connection) => Promise.race([use(connection), timeout()]));

serve({
  add: async ({ key, value }) =>
    void (await withConnection((db) => db.query(sql.unsafe`INSERT INTO elements VALUES (${key}, ${value})`))),
  read: ({ key }) =>
    withConnection((db) => db.anyFirst(sql.unsafe`SELECT element FROM elements WHERE key = ${key}`)),
});
