// What it costs to tell watchers of changes, on three real server processes: of this project, by its own protocol and by etcd's, and of
// etcd itself if it is installed.
//   1. a thousand watchers hear of one change; 2. a hundred hear of ten thousand changes a second.
// A watcher only counts events, the same way for all; that they are whole and right is checked once before.
// npx nx run tools:bench-watches [--seconds 2] [--rate 10000] [--only seaworthy] [--nodes 3] [--against CHECKOUT] [--profile DIRECTORY]
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual, parseArgs } from 'node:util';

import { connect } from '@seaworthy/client';
import { until, withDeadline } from '@seaworthy/test-support';

import { startEtcd } from './bench/clusters/etcd.mjs';
import { startSeaworthy, startWithEtcdApi } from './bench/clusters/seaworthy.mjs';
import { GrpcConnection } from './bench/etcd/grpc-connection.mjs';
import { fieldsIn, putRequest, watchRequest } from './bench/etcd/protobuf.mjs';
import { cpuSeconds } from './bench/processes.mjs';
import { EtcdWatchers } from './bench/watches/etcd-watchers.mjs';
import { NativeWatchers } from './bench/watches/native-watchers.mjs';
import { withWorkplace } from './bench/workplace.mjs';
import { median, round, sum } from './numbers.mjs';

const { values: flags } = parseArgs({
  options: {
    seconds: { type: 'string', default: '2' },
    rate: { type: 'string', default: '10000' },
    only: { type: 'string', default: '' },
    nodes: { type: 'string', default: '3' },
    against: { type: 'string' },
    profile: { type: 'string' },
  },
});
const SECONDS = Number(flags.seconds);
const PREFIX = 'watched/';
const PUT = '/etcdserverpb.KV/Put';
const WATCH = '/etcdserverpb.Watch/Watch';
const EVENTS_FIELD = 11;
const TICK_MS = 10;
const PER_SECOND = Number(flags.rate);
/** Changes that a thousand watchers hear of, before it counts and then. */
const WARM_UP = 300;
const CHANGES = 500;
const WATCHES_PER_STREAM = 100;
const VALUE = Buffer.alloc(256, 'v');

/** By the native protocol: puts through the client library. */
async function openSeaworthy({ endpoints, leader }) {
  const kv = await connect({ endpoints, timeoutMs: 30_000 });
  const endpoint = endpoints[await leader()];
  return {
    refused: () => 0,
    put: (key, value) => kv.put(key, value),
    listen: async (onEvent) => {
      const watch = await kv.watch({ prefix: PREFIX }).ready();
      void (async () => {
        for await (const { events } of watch.revisions())
          for (const { key, value } of events) onEvent(key, Buffer.from(value));
      })().catch(() => undefined);
    },
    watch: async (count, onEvents) => {
      const { revision } = await kv.put('elsewhere', 'x');
      return await NativeWatchers.open(endpoint, { prefix: Buffer.from(PREFIX), count, revision, onEvents });
    },
    close: () => kv.close(),
  };
}

/** By etcd's API. */
async function openEtcd({ target }) {
  const connection = await GrpcConnection.open(target.host, target.port);
  let refused = 0;
  return {
    refused: () => refused,
    // Who is refused for want of room asks again.
    put: (key, value) =>
      new Promise((resolve) => {
        const ask = () =>
          connection.call(PUT, putRequest(Buffer.from(key), value), (error) => {
            if (error === null) return resolve();
            refused++;
            setTimeout(ask, TICK_MS);
          });
        ask();
      }),
    listen: (onEvent) =>
      new Promise((resolve, reject) => {
        const send = connection.stream(WATCH, (error, message) => {
          if (error !== null) return reject(error);
          for (const event of fieldsIn(message, EVENTS_FIELD)) {
            const [pair] = fieldsIn(event, 2);
            onEvent(String(fieldsIn(pair, 1)[0]), Buffer.from(fieldsIn(pair, 5)[0]));
          }
          // The first message says that it has begun.
          resolve();
        });
        send(watchRequest(Buffer.from(PREFIX)));
      }),
    watch: (count, onEvents) =>
      EtcdWatchers.open(target, {
        prefix: Buffer.from(PREFIX),
        count,
        perStream: WATCHES_PER_STREAM,
        onEvents,
      }),
    close: () => connection.close(),
  };
}

/** Counts events. `until` resolves when so many came. */
function counter() {
  let waits = [];
  const self = { count: 0 };
  const look = () => {
    for (const { wanted, resolve } of waits) if (self.count >= wanted) resolve();
    waits = waits.filter(({ wanted }) => self.count < wanted);
  };
  self.onEvents = (events) => {
    self.count += events;
    if (waits.length > 0 && self.count >= waits[0].wanted) look();
  };
  self.until = (wanted) =>
    new Promise((resolve) => {
      waits.push({ wanted, resolve });
      look();
    });
  return self;
}

/** Throws unless a watcher hears of each change, once and in order. */
async function check(client) {
  const heard = [];
  await client.listen((key, value) => heard.push([key, value]));
  const put = Array.from({ length: 200 }, (_, number) => [
    `${PREFIX}${number % 7}`,
    Buffer.from(`${number}`),
  ]);
  for (const [key, value] of put) await client.put(key, value);
  await until('a watcher to hear of all', () => heard.length >= put.length);
  const wrong = heard.findIndex((event, at) => !isDeepStrictEqual(event, put[at]));
  if (wrong >= 0) throw new Error(`event ${wrong} of ${heard.length} is ${heard[wrong]}, not ${put[wrong]}`);
}

/** Puts as often as it was told, for a while. `onTick` hears how many there were. Resolves with how many there were when all are done. */
async function putAtRate(client, onTick = () => undefined) {
  const began = performance.now();
  const writes = [];
  for (let tick = 1; tick <= (SECONDS * 1_000) / TICK_MS; tick++) {
    for (let each = 0; each < (PER_SECOND * TICK_MS) / 1_000; each++)
      writes.push(client.put(`${PREFIX}${writes.length % 1_000}`, VALUE));
    onTick(tick, writes.length);
    await pause(Math.max(0, began + tick * TICK_MS - performance.now()));
  }
  await Promise.all(writes);
  return writes.length;
}

async function measure(cluster, open) {
  const cpu = () => sum(cluster.processes.map(({ pid }) => cpuSeconds(pid)));
  const client = await open(cluster);
  const figures = {};
  await check(client);

  const heard = counter();
  const thousand = await client.watch(1_000, heard.onEvents);
  const times = [];
  let before = 0;
  for (let change = 1; change <= WARM_UP + CHANGES; change++) {
    if (change === WARM_UP + 1) before = cpu();
    const began = performance.now();
    const all = heard.until(change * 1_000);
    await client.put(`${PREFIX}one`, VALUE);
    await withDeadline('a change to reach all watchers', all);
    times.push(performance.now() - began);
  }
  figures['one change to 1,000 watchers, ms'] = median(times.slice(WARM_UP));
  figures['servers: CPU ms'] = ((cpu() - before) * 1_000) / CHANGES;
  thousand.close();

  const stream = counter();
  const hundred = await client.watch(100, stream.onEvents);
  const [start, own] = [cpu(), process.cpuUsage()];
  const began = performance.now();
  const lags = [];
  const puts = await putAtRate(client, (tick, count) => {
    if (tick % 20 > 0) return;
    const at = performance.now();
    void stream.until(count * 100).then(() => lags.push(performance.now() - at));
  });
  await Promise.race([stream.until(puts * 100), pause(30_000)]);
  const seconds = (performance.now() - began) / 1_000;
  const { user, system } = process.cpuUsage(own);
  figures['100 watchers: changes/s each'] = stream.count / 100 / seconds;
  figures['until all have them, ms'] = median(lags);
  figures['servers: CPU µs a put'] = ((cpu() - start) * 1e6) / puts;
  figures['client: CPU µs a put'] = (user + system) / puts;
  figures['puts refused'] = client.refused();
  figures['events missing'] = puts * 100 - stream.count;
  hundred.close();

  const alone = cpu();
  const unheard = await putAtRate(client);
  figures['servers: CPU µs a put, without watchers'] = ((cpu() - alone) * 1e6) / unheard;
  await client.close();
  return Object.fromEntries(Object.entries(figures).map(([name, figure]) => [name, round(figure)]));
}

await withWorkplace(undefined, async ({ directory, withEtcd }) => {
  const nodeFlags = flags.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${flags.profile}`];
  const systems = [
    ['seaworthy', startSeaworthy, openSeaworthy],
    ["seaworthy, etcd's API", startWithEtcdApi, openEtcd],
    ...(withEtcd ? [['etcd', startEtcd, openEtcd]] : []),
  ].filter(([name]) => flags.only === '' || flags.only === name);
  const table = {};
  for (const [name, start, open] of systems) {
    // What the last one stored is none of its business.
    const cluster = await start(await mkdtemp(join(directory, 'watches-')), {
      nodeFlags,
      nodes: Number(flags.nodes),
      checkout: flags.against,
    });
    try {
      table[name] = await measure(cluster, open);
    } finally {
      await cluster.stop(flags.profile === undefined ? 'SIGKILL' : 'SIGTERM');
    }
  }
  // One line for each figure.
  const names = Object.keys(Object.values(table)[0] ?? {});
  const lines = names.map((name) => [
    name,
    Object.fromEntries(Object.entries(table).map(([system, figures]) => [system, figures[name]])),
  ]);
  console.table(Object.fromEntries(lines));
});
