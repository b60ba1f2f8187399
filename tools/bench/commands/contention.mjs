// What contention costs transaction functions, on three real server processes: 10, 50 and 200 increments of one key begin at once, from
// one client and from as many clients, with the default timeout. Prints the round with the median time.
// npx nx run tools:bench contention [--rounds 3] [--against CHECKOUT]   (the client library of another built checkout, too)
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';

import * as library from '@seaworthy/client';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { inDirectory } from '../workplace.mjs';

const { values: flags } = parseArgs({
  options: { rounds: { type: 'string', default: '3' }, against: { type: 'string' } },
});
const COUNTS = [10, 50, 200];

async function measure(clients, count) {
  await clients[0].put('counter', '0');
  let runs = 0;
  const increment = async (tx) => {
    runs++;
    tx.put('counter', String(Number((await tx.get('counter')).text) + 1));
  };
  const began = performance.now();
  const results = await Promise.allSettled(
    Array.from({ length: count }, (_, at) => clients[at % clients.length].transaction(increment)),
  );
  const ms = Math.round(performance.now() - began);
  const failed = results.filter(({ status }) => status === 'rejected').length;
  return { runs, ms, failed, counter: Number((await clients[0].get('counter')).text) };
}

async function medianRound(clients, count) {
  const rounds = [];
  while (rounds.length < Number(flags.rounds)) rounds.push(await measure(clients, count));
  return rounds.sort((a, b) => a.ms - b.ms)[rounds.length >> 1];
}

const libraries = { this: library };
if (flags.against !== undefined)
  libraries.other = await import(pathToFileURL(resolve(flags.against, 'packages/client/dist/index.js')).href);

await inDirectory(undefined, async (directory) => {
  const { endpoints } = await startSeaworthy(directory);
  const table = [];
  for (const [name, { connect }] of Object.entries(libraries)) {
    const clients = [];
    while (clients.length < Math.max(...COUNTS)) {
      clients.push(await connect({ endpoints }));
      // The first write opens the client's session.
      await clients.at(-1).put('counter', '0');
    }
    for (const count of COUNTS)
      for (const some of [clients.slice(0, 1), clients.slice(0, count)])
        table.push({ library: name, count, clients: some.length, ...(await medianRound(some, count)) });
    await Promise.all(clients.map((client) => client.close()));
  }
  console.table(table);
});
