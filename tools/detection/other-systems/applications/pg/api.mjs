import { serve } from '../shared/service.mjs';
import { pool } from './pool.mjs';

serve({
  order: async ({ value }) => void (await pool.query('INSERT INTO orders VALUES ($1)', [value])),
  read: async () => (await pool.query('SELECT id FROM orders WHERE shipped')).rows.map(({ id }) => id),
});
