// Adds each element to a table of PostgreSQL, in a transaction on a pooled connection.
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

import { database, load, logError, serve } from './app.mjs';

const pg = load('pg');

/** Before 8.0.3, pg connects only a socket that says it is closed, as a new one did up to Node.js 12. */
class Client extends pg.Client {
  constructor(options) {
    super({ ...options, stream: Object.defineProperty(new Socket(), 'readyState', { value: 'closed' }) });
    this.on('error', logError);
  }
}

const pool = new pg.Pool({ ...database, user: 'postgres', Client }).on('error', logError);
const schema = 'CREATE TABLE IF NOT EXISTS sets (key text, element integer, PRIMARY KEY (key, element))';
while (!(await pool.query(schema).catch(logError))) await sleep(200);

serve({
  async add(key, element) {
    const client = await pool.connect();
    try {
      await client.query('BEGIN');
      await client.query('INSERT INTO sets VALUES ($1, $2)', [key, element]);
      await client.query('COMMIT');
      client.release();
    } catch (error) {
      await client.query('ROLLBACK').catch(logError);
      client.release(error);
      throw error;
    }
  },
  async read(key) {
    const { rows } = await pool.query('SELECT element FROM sets WHERE key = $1', [key]);
    return rows.map(({ element }) => element);
  },
});
