// `PUT /orders/ID` accepts an order, `GET /orders/ID` returns its state, and `GET /charges` lists the order id of each
// charge.
import { createServer } from 'node:http';

import { Queue } from 'bullmq';

import { db, log, redis } from './connections.mjs';

const queue = new Queue('orders', { connection: redis }).on('error', log);

/** @param {import('node:http').IncomingMessage} request */
async function answer({ method, url = '' }) {
  if (url === '/charges')
    return (await db.query('SELECT * FROM charges')).rows.map((/** @type {any} */ row) => row.order_id);
  const order = Number(url.split('/')[2]);
  const jobId = `order-${order}`;
  if (method === 'GET') return await queue.getJobState(jobId);
  await queue.add('charge', { order }, { jobId, attempts: 1000, backoff: 500 });
  return 'accepted';
}

const server = createServer((request, response) =>
  answer(request).then(
    (body) => response.end(JSON.stringify(body)),
    (error) => response.writeHead(503).end(error.message),
  ),
).listen(8080);

process.on('SIGTERM', () => {
  server.close(() => process.exit());
  // A busy client never closes its connection.
  setTimeout(() => server.closeAllConnections(), 2000);
});
