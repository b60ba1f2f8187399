import { serve } from '../shared/service.mjs';
import { boss, pool } from './boss.mjs';

// By default, a job is never retried, and the job of a crashed worker stays active for 15 minutes.
const retries = { retryLimit: 100, retryDelay: 1, expireInSeconds: 15 };

serve({
  add: async ({ key, value }) => void (await boss.send('elements', { key, value }, retries)),
  async read({ key }) {
    const { rows } = await pool.query('SELECT element FROM elements WHERE key = $1', [key]);
    return rows.map(({ element }) => element);
  },
});
