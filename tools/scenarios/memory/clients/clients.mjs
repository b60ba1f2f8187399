// Runs every load against one server through every API, while a bystander client keeps sending requests. The seed
// decides the order and the sizes of the loads.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

import { createClient } from '@seaworthy/client';
import { SeededRandom } from '@seaworthy/core/testing';
import { inBatches, inMib, until } from '@seaworthy/test-support';

import { APIS } from './connections.mjs';
import { LISTED, LOADS, LONGEST_SUFFIX, VALUE } from './loads.mjs';
import { LimitedServer } from './server.mjs';

/** The pattern `steps` selects steps by names such as "grpc fan-out". Throws at the first step that fails. */
export async function clients({ seed, steps, say, ...options }) {
  const random = new SeededRandom(seed);
  const between = (least, most) => least + (random.uint32() % (most - least + 1));
  const plan = Object.keys(APIS)
    .flatMap((api) => Object.keys(LOADS).map((load) => ({ api, load, order: random.uint32() })))
    .filter(({ api, load }) => steps.test(`${api} ${load}`))
    .sort((one, other) => one.order - other.order);
  assert.ok(plan.length > 0, `no step matches ${steps}`);
  const server = await LimitedServer.start(options);
  const { port, tls } = server.address;
  const kv = createClient({ endpoints: `127.0.0.1:${port}`, tls, timeoutMs: 60_000 });
  const bystander = new Worker(new URL('bystander.mjs', import.meta.url), { workerData: server.address });
  try {
    await once(bystander, 'message');
    const requests = [];
    bystander.on('message', (request) => requests.push(request));
    await fill(kv);
    for (const [at, { api, load }] of plan.entries()) {
      const place = { kv, between, name: `step${at}x`, listsAll: ['grpc', 'gateway'].includes(api) };
      const remark = await play(LOADS[load], APIS[api], server, place).catch(async (cause) => {
        const end = await server.peakBytes().then(() => 'the server runs', String);
        throw new Error(`${api} ${load}: ${end}`, { cause });
      });
      const [peak, small] = [await server.peakBytes(), requests.splice(0)];
      const slowest = ['gRPC', 'HTTP'].map((by) => `${slowestOf(small, by)} ms by ${by}`).join(' and ');
      say(
        `peak ${inMib(peak)}  ${api} ${load}: ${remark}; ${small.length} small requests, at most ${slowest}`,
      );
      assert.deepEqual(
        small.flatMap(({ error }) => error ?? []),
        [],
        'small requests failed',
      );
    }
  } finally {
    await bystander.terminate();
    server.remove();
    await kv.close();
  }
}

function slowestOf(requests, by) {
  return Math.round(Math.max(0, ...requests.filter(({ api }) => api === by).map(({ ms }) => ms)));
}

async function fill(kv) {
  await kv.put('large', VALUE);
  await inBatches({ from: 0, to: LISTED.keys, size: 100, width: 1 }, (numbers) =>
    Promise.all(numbers.map((number) => kv.put(`list${number}`, LISTED.value))),
  );
}

async function play(load, Api, { address, metric }, place) {
  const all = [];
  const open = async (count) => {
    const opened = [];
    await inBatches({ from: 0, to: count, size: 1, width: 16 }, () =>
      // The server may refuse a connection for lack of memory.
      Api.open(address).then(
        (connection) => opened.push(connection),
        () => undefined,
      ),
    );
    all.push(...opened);
    return opened;
  };
  try {
    return await load({ ...place, open, metric });
  } finally {
    for (const connection of all) connection.close();
    // The server notices some closed connections only when it has an event for them.
    const left = () => place.kv.put(place.name + LONGEST_SUFFIX, '').then(() => metric('watches'));
    await until('the watches to end', left, { accept: (watches) => watches === 0, timeoutMs: 60_000 });
  }
}
