// One process of the ticket office: `node main.mjs a`, `b` or `c`.
import { once } from 'node:events';
import { createServer } from 'node:http';

import { ReplicaError, startReplica } from '@seaworthy/replica';

import { Tickets } from './database.mjs';

const id = process.argv[2];
const ids = ['a', 'b', 'c'];
const firstPort = Number(process.env.PORT ?? 7900);

const replica = await startReplica({
  id,
  cluster: Object.fromEntries(ids.map((name, at) => [name, `127.0.0.1:${firstPort + 100 + at}`])),
  dataDirectory: `data/sqlite/${id}/replica`,
  stateMachine: () => new Tickets(`data/sqlite/${id}/database`),
});

/**
 * @param {import('node:http').IncomingMessage} request
 * @returns {Promise<[status: number, body: object]>}
 */
async function answer({ method, url }) {
  const { pathname, searchParams } = new URL(`http://localhost${url}`);
  if (method === 'GET' && pathname === '/tickets')
    return [200, await replica.read((tickets) => tickets.list())];
  if (method !== 'POST') return [404, { error: `there is no ${method} ${pathname}` }];
  if (pathname === '/snapshot') return [200, await replica.takeSnapshot().then(() => ({}))];
  const command = { statement: pathname.slice(1), values: Object.fromEntries(searchParams) };
  const result = await replica.propose(Buffer.from(JSON.stringify(command)));
  return ['error' in result ? 409 : 200, result];
}

/** @type {(error: Error) => [status: number, body: object]} */
const refuse = (error) => [
  error instanceof ReplicaError && error.code !== 'invalid_argument' ? 503 : 400,
  { error: error.message },
];

const server = createServer(async (request, response) => {
  const [status, body] = await answer(request).catch(refuse);
  response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`);
});
const port = firstPort + ids.indexOf(id);
await once(server.listen(port, '127.0.0.1'), 'listening');
console.log(`${id} listens at http://127.0.0.1:${port}`);

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => replica.stop());
await replica.closed; // Rejects if the replica fails, which ends the process.
server.close().closeAllConnections();
