// Lists of numbers in PostgreSQL: `PUT /LIST/ITEM` adds an item, and `GET /LIST` returns all.
import { createServer } from 'node:http';

import pg from 'pg';

const pool = new pg.Pool({ connectionTimeoutMillis: 1000, query_timeout: 1000 });
pool.on('error', (/** @type {Error} */ error) => console.error(`an idle connection broke: ${error.message}`));

/** @param {import('node:http').IncomingMessage} request */
async function perform({ method, url = '' }) {
  const [, list, item] = url.split('/');
  if (method === 'PUT') {
    await pool.query('INSERT INTO items VALUES ($1, $2)', [list, item]);
    return { outcome: 'done' };
  }
  const { rows } = await pool.query('SELECT item FROM items WHERE list = $1', [list]);
  return { outcome: 'done', items: rows.map((/** @type {any} */ row) => row.item) };
}

// `failed` is the mistake: PostgreSQL may commit a statement whose answer the application never gets.
const outcomeOfError = process.env.OUTCOME_OF_ERROR ?? 'failed';

createServer(async (request, response) => {
  const answer = await perform(request).catch(({ message }) => ({ outcome: outcomeOfError, error: message }));
  response.writeHead(answer.outcome === 'done' ? 200 : 503, { 'content-type': 'application/json' });
  response.end(JSON.stringify(answer));
}).listen(8080);
