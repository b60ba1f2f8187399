// Measures the client's cost of building plain results. It runs gets, and a scan with plain and with raw items, against
// one real server.
// npx nx run tools:bench results [--keys 200000] [--value-bytes 100] [--rounds 5] [--against CHECKOUT]
// With --against, the client of another built checkout is measured too.
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';

import { connect } from '@seaworthy/client';
import { median, round } from '@seaworthy/test-support';
import { inDirectory } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';

const IN_FLIGHT = 1000;
const GETS = 100_000;

const { values: flags } = parseArgs({
  options: {
    keys: { type: 'string', default: '200000' },
    'value-bytes': { type: 'string', default: '100' },
    rounds: { type: 'string', default: '5' },
    against: { type: 'string' },
  },
});
const KEYS = Number(flags.keys);
const keyOf = (number) => `key/${String(number % KEYS).padStart(10, '0')}`;

/** Calls `call` with each number below `count`, `IN_FLIGHT` at a time. */
async function repeat(count, call) {
  let next = 0;
  const work = async () => {
    while (next < count) await call(next++);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, work));
  return count;
}

async function scan(kv, options, sizeOf) {
  let count = 0;
  for await (const item of kv.list(options)) if (sizeOf(item) > 0) count++;
  if (count !== KEYS) throw new Error(`a scan found ${count} of ${KEYS} keys`);
  return count;
}

const bytes = ({ keyBytes, value }) => keyBytes.length + value.length;
const text = (item) => item.key.length + item.text.length;

function loadsOf(kv) {
  return {
    list: () => scan(kv, {}, text),
    get: () => repeat(GETS, (number) => kv.get(keyOf(number))),
  };
}

/** The loads take turns, so that other activity affects all of them. The first round warms up. */
async function measure(loads) {
  const samples = new Map(Object.keys(loads).map((name) => [name, []]));
  for (let turn = 0; turn <= Number(flags.rounds); turn++)
    for (const [name, load] of Object.entries(loads)) {
      const [began, cpu] = [performance.now(), process.cpuUsage()];
      const count = await load();
      const { user, system } = process.cpuUsage(cpu);
      const sample = { rate: (1000 * count) / (performance.now() - began), cpu: (user + system) / count };
      if (turn > 0) samples.get(name).push(sample);
    }
  return [...samples].map(([load, all]) => ({
    load,
    'keys/s': Math.round(median(all.map(({ rate }) => rate))),
    'client: CPU µs a key': round(median(all.map(({ cpu }) => cpu))),
  }));
}

await inDirectory(undefined, async (directory) => {
  const cluster = await startSeaworthy(directory, { nodes: 1 });
  const options = { endpoints: cluster.endpoints, timeoutMs: 60_000, attemptTimeoutMs: 30_000 };
  const clients = [];
  try {
    const kv = await connect(options);
    clients.push(kv);
    const value = 'v'.repeat(Number(flags['value-bytes']));
    await repeat(KEYS, (number) => kv.put(keyOf(number), value));
    const loads = {
      ...loadsOf(kv),
      'list, raw, text': () => scan(kv, { raw: true }, text),
      'list, raw, bytes': () => scan(kv, { raw: true }, bytes),
    };
    if (flags.against !== undefined) {
      const other = await import(
        pathToFileURL(join(resolve(flags.against), 'packages/client/dist/index.js'))
      );
      clients.push(await other.connect(options));
      for (const [name, load] of Object.entries(loadsOf(clients[1]))) loads[`${name}, other checkout`] = load;
    }
    console.table(await measure(loads));
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await cluster.stop();
  }
});
