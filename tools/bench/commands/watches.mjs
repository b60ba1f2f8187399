// Measures the cost of notifying watchers of changes, on three real server processes. It measures this project, through
// its own protocol and through etcd's, and etcd itself if it is installed.
//   1. A thousand watchers receive one change.
//   2. A hundred watchers receive ten thousand changes a second.
// For every system, the watchers only count events. The events are checked for completeness and correctness once
// beforehand.
// npx nx run tools:bench watches [--seconds 2] [--rate 10000] [--only seaworthy] [--nodes 3] [--against CHECKOUT]
//   [--profile DIRECTORY] [--etcd PROGRAM]
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';

import { median, round, sum } from '@seaworthy/test-support';

import { cpuSeconds } from '../usage.mjs';
import { watchedSystems } from '../watches/clients.mjs';
import { checkEvents, counter, PREFIX, VALUE, WARM_UP, watchByThousand } from '../watches/delivery.mjs';
import { withWorkplace } from '../workplace.mjs';

const { values: flags } = parseArgs({
  options: {
    seconds: { type: 'string', default: '2' },
    rate: { type: 'string', default: '10000' },
    only: { type: 'string', default: '' },
    nodes: { type: 'string', default: '3' },
    against: { type: 'string' },
    etcd: { type: 'string' },
    profile: { type: 'string' },
  },
});
const SECONDS = Number(flags.seconds);
const TICK_MS = 10;
const PER_SECOND = Number(flags.rate);
const CHANGES = 500;

/**
 * Puts at the configured rate for the configured time. `onTick` receives the number of puts so far. Resolves with the
 * total number once all puts are done.
 */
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
  await checkEvents(client);

  const thousand = await watchByThousand(client);
  await thousand.timeChanges(WARM_UP);
  const before = cpu();
  figures['one change to 1,000 watchers, ms'] = median(await thousand.timeChanges(CHANGES));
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

await withWorkplace(undefined, measureAll, { etcd: flags.etcd });

async function measureAll({ directory, etcd }) {
  const nodeFlags = flags.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${flags.profile}`];
  const systems = watchedSystems(etcd).filter(({ name }) => flags.only === '' || flags.only === name);
  const table = {};
  for (const { name, label = name, start, open } of systems) {
    // Each system gets a new directory, so that it does not see the data of the previous system.
    const cluster = await start(await mkdtemp(join(directory, 'watches-')), {
      nodeFlags,
      nodes: Number(flags.nodes),
      checkout: flags.against,
    });
    try {
      table[label] = await measure(cluster, open);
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
}
