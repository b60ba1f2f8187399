// What a handover costs behind a short and a long queue, on one real server: the bytes in both directions, and the server's processor
// time. Each holder that leaves joins again, so the queue keeps its length and the figures include a join. The election has an observer.
// npx nx run tools:bench locks [--waiters 10,10000] [--handovers 200] [--client CHECKOUT] [--server CHECKOUT]   (other built checkouts)
import { once } from 'node:events';
import { connect as dial, createServer } from 'node:net';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';

import { until } from '@seaworthy/test-support';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { median } from '../numbers.mjs';
import { inDirectory } from '../workplace.mjs';

const { values: flags } = parseArgs({
  options: {
    waiters: { type: 'string', default: '10,10000' },
    handovers: { type: 'string', default: '200' },
    client: { type: 'string' },
    server: { type: 'string' },
  },
});
const { connect } = await import(
  flags.client === undefined
    ? '@seaworthy/client'
    : pathToFileURL(resolve(flags.client, 'packages/client/dist/index.js')).href
);

/** Renewals depend on the time that passes, and not on handovers, so the leases need none. */
const LONG = { ttlMs: 3_600_000 };
const PATIENT = { timeoutMs: 120_000 };
const RECIPES = {
  lock: { holders: 1, join: (kv) => kv.lock('queue', LONG) },
  election: { holders: 1, join: (kv) => kv.election('queue').campaign('host', LONG) },
  semaphore: { holders: 3, join: (kv) => kv.semaphore('queue', { permits: 3 }).acquire(LONG) },
};

async function startCountingProxy(endpoint) {
  const [host, port] = endpoint.split(':');
  let bytes = 0;
  const forward = (from, to) => {
    from.on('data', (data) => (bytes += data.length)).on('error', () => to.destroy());
    from.pipe(to);
  };
  const server = createServer({ noDelay: true }, (near) => {
    const far = dial({ host, port: Number(port), noDelay: true });
    forward(near, far);
    forward(far, near);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return { endpoint: `127.0.0.1:${server.address().port}`, bytes: () => bytes };
}

async function metric(endpoint, name) {
  const text = await (await fetch(`http://${endpoint}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\S+)`, 'm').exec(text)[1]);
}

async function observe(election) {
  const leaders = election.observe();
  while (!(await leaders.next()).done);
}

async function measure(endpoint, proxy, recipe, waiters) {
  const client = await connect(proxy.endpoint, { discover: false, ...PATIENT });
  const kv = client.scope(`${recipe}-${waiters}/`);
  const { holders, join } = RECIPES[recipe];
  const queue = [];
  const enter = () => {
    queue.push(join(kv));
    // Those that still wait at the end fail with their client.
    queue.at(-1).catch(() => undefined);
  };
  const handOver = async () => {
    const before = proxy.bytes();
    await (await queue.shift())[Symbol.asyncDispose]();
    enter();
    await queue[holders - 1];
    return proxy.bytes() - before;
  };
  while (queue.length < holders + waiters) enter();
  await until(
    'all to wait',
    async () => (await metric(endpoint, 'seaworthy_watches')) >= queue.length,
    PATIENT,
  );
  if (recipe === 'election') void observe(kv.election('queue'));
  await handOver();
  const cpuSeconds = () => metric(endpoint, 'process_cpu_seconds_total');
  const [cpuBefore, bytes] = [await cpuSeconds(), []];
  while (bytes.length < Number(flags.handovers)) bytes.push(await handOver());
  const cpuMs = (((await cpuSeconds()) - cpuBefore) * 1000) / bytes.length;
  await client.close();
  await until('all to have left', async () => (await metric(endpoint, 'seaworthy_watches')) === 0, PATIENT);
  return {
    'median bytes': median(bytes),
    'mean bytes': Math.round(bytes.reduce((sum, each) => sum + each) / bytes.length),
    'server CPU, ms': Number(cpuMs.toFixed(1)),
  };
}

await inDirectory(undefined, async (directory) => {
  const { endpoints } = await startSeaworthy(directory, {
    nodes: 1,
    checkout: flags.server,
    flags: ['--sync', 'none'],
  });
  const proxy = await startCountingProxy(endpoints[0]);
  const table = [];
  for (const recipe of Object.keys(RECIPES))
    for (const waiters of flags.waiters.split(',').map(Number))
      table.push({ recipe, waiters, ...(await measure(endpoints[0], proxy, recipe, waiters)) });
  console.table(table);
});
