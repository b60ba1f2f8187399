// A thread with a separate client, whose small requests must all succeed at the first attempt.
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { parentPort, workerData as server } from 'node:worker_threads';

import { framed, putRequest, rangeRequest } from '@seaworthy/test-support/clients';

import { Grpc } from './connections.mjs';

const TIMEOUT_MS = 10_000;
const KEY = Buffer.from('small');
const { Agent, request } = server.tls ? https : http;
const agent = new Agent({ keepAlive: true, maxSockets: 1, ...server.tls });
const grpc = await Grpc.open(server);

async function callGrpc(method, message) {
  const stream = grpc.stream(method).end(framed(message));
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const [head] = await once(stream, 'response', { signal });
  const [status] = 'grpc-status' in head ? [head] : await once(stream, 'trailers', { signal });
  if (status['grpc-status'] !== '0') throw new Error(`${method}: ${status['grpc-message']}`);
}

async function callHttp(method, body) {
  const headers = { 'content-type': 'application/octet-stream' };
  const options = { host: '127.0.0.1', port: server.port, path: '/v1/kv/small', method, headers, agent };
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const [response] = await once(request({ ...options, signal }).end(body), 'response');
  const answer = await text(response);
  if (response.statusCode >= 300) throw new Error(`${method}: ${answer}`);
}

const REQUESTS = [
  () => callGrpc('KV/Put', putRequest(KEY, KEY)),
  () => callGrpc('KV/Range', rangeRequest(KEY, false)),
  () => callHttp('PUT', KEY),
  () => callHttp('GET'),
];

for (let count = 0; ; count++) {
  const began = performance.now();
  const error = await REQUESTS[count % REQUESTS.length]().catch(
    (cause) => `request ${count % REQUESTS.length}: ${cause}`,
  );
  parentPort.postMessage({
    ms: performance.now() - began,
    error,
    api: count % REQUESTS.length < 2 ? 'gRPC' : 'HTTP',
  });
  await delay(25);
}
