import pg from 'pg';

import { postgres } from '../shared/connections.mjs';
import { log, serve } from '../shared/service.mjs';

const pool = new pg.Pool(postgres).on('error', log);
const ORDER =
  "WITH added AS (INSERT INTO orders VALUES ($1) RETURNING id) SELECT pg_notify('orders', id::text) FROM added";

serve({
  order: async ({ value }) => void (await pool.query(ORDER, [value])),
  read: async () => (await pool.query('SELECT id FROM orders WHERE shipped')).rows.map(({ id }) => id),
});
