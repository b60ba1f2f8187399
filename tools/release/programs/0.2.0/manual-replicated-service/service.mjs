import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { startReplica } from '@seaworthy/replica';
import { Counter } from './machine.mjs';

const [id, port] = process.argv.slice(2);
const cluster = { a: '127.0.0.1:7601', b: '127.0.0.1:7602', c: '127.0.0.1:7603' };
const stateMachine = new Counter();
const replica = await startReplica({ id, cluster, dataDirectory: `service/${id}`, stateMachine });
await replica.ready({ timeoutMs: Infinity });

async function handle(request) {
  if (request.method === 'POST') return await replica.propose(Number(await text(request)));
  return await replica.read(({ total, highest }) => ({ total, highest }));
}

createServer((request, response) =>
  handle(request).then(
    (result) => response.end(`${JSON.stringify(result)}\n`),
    (error) => response.writeHead(error.code === 'invalid_argument' ? 400 : 503).end(`${error.message}\n`),
  ),
).listen(port, '127.0.0.1', () => console.log('ready'));
