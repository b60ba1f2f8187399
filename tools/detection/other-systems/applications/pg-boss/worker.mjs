import { callOutside } from '../shared/service.mjs';
import { boss, pool } from './boss.mjs';

async function add({ data }) {
  await callOutside();
  await pool.query('INSERT INTO elements VALUES ($1, $2) ON CONFLICT DO NOTHING', [data.key, data.value]);
}

// By default a worker takes one job every two seconds.
await boss.work('elements', { teamSize: 200, teamConcurrency: 20 }, add);
