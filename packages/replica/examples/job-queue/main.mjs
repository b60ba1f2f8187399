// One process of the queue: `node main.mjs a`, `b` or `c`.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

import { startReplica } from '@seaworthy/replica';

import { JobQueue } from './queue.mjs';
import { handle } from './service.mjs';

const MAX_BODY_BYTES = 10_000;

const id = process.argv[2];
const ids = ['a', 'b', 'c'];
const firstPort = Number(process.env.PORT ?? 7700);

const replica = await startReplica({
  id,
  cluster: Object.fromEntries(ids.map((name, at) => [name, `127.0.0.1:${firstPort + 100 + at}`])),
  dataDirectory: `data/job-queue/${id}`,
  stateMachine: new JobQueue(),
  onEvent(event) {
    if (event.type === 'role') console.log(`${id} is ${event.role} in term ${event.term}`);
    else if ('message' in event) console.error(`${id}: ${event.message}`);
  },
});

/** @param {import('node:http').IncomingMessage} request */
async function answer(request) {
  const { method, url, headers } = request;
  if (headers['transfer-encoding'] || Number(headers['content-length']) > MAX_BODY_BYTES)
    return { status: 413, body: { error: `the body needs a content-length of at most ${MAX_BODY_BYTES}` } };
  let body;
  try {
    body = JSON.parse((await text(request)) || '{}');
  } catch {
    return { status: 400, body: { error: 'the body is not JSON' } };
  }
  return handle(replica, { route: `${method} ${url}`, key: headers['idempotency-key']?.toString(), body });
}

const server = createServer(async (request, response) => {
  const { status, body } = await answer(request);
  response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`);
});
const port = firstPort + ids.indexOf(id);
await once(server.listen(port, '127.0.0.1'), 'listening');
console.log(`${id} listens at http://127.0.0.1:${port}`);

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => replica.stop());
await replica.closed; // Rejects if the replica fails, which ends the process.
server.close().closeAllConnections();
