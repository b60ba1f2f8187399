import { callOutside, log, onShutdown } from '../shared/service.mjs';
import { pool } from './pool.mjs';

async function shipSome() {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    const { rows } = await client.query(
      'SELECT id FROM orders WHERE NOT shipped LIMIT 50 FOR UPDATE SKIP LOCKED',
    );
    const ids = rows.map(({ id }) => id);
    await Promise.all(ids.map(() => callOutside(200)));
    await client.query('UPDATE orders SET shipped = true WHERE id = ANY ($1)', [ids]);
    await client.query('COMMIT');
    client.release();
  } catch (error) {
    await client.query('ROLLBACK').catch(log);
    client.release(error);
    throw error;
  }
}

let shipping;
const timer = setInterval(() => {
  shipping ??= shipSome()
    .catch(log)
    .finally(() => (shipping = undefined));
}, 100);
onShutdown(() => {
  clearInterval(timer);
  return shipping;
});
