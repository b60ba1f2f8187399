// Answers with the wall clock as the main thread, a vm context and a new worker see it.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { runInNewContext } from 'node:vm';
import { Worker } from 'node:worker_threads';

const [host, port] = process.argv.slice(2);
const code = `import('node:worker_threads').then(({ parentPort }) => parentPort.postMessage(Date.now()))`;

createServer(async (_, response) => {
  const [worker] = await once(new Worker(code, { eval: true }), 'message');
  response.end(JSON.stringify({ main: Date.now(), context: runInNewContext('Date.now()'), worker }));
}).listen(Number(port), host);
