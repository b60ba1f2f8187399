// Runs the compiled programs of the manual's pages. Each line of input is a JSON list of the modules of one page, which
// share a store that is initially empty. Each line of output is a JSON list with the output of each module, and its
// error if it failed.
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { format, inspect } from 'node:util';

import { startTestCluster } from '@seaworthy/kv-server/testing';

async function run(module) {
  const printed = [];
  console.log = (...values) => printed.push(format(...values));
  try {
    await import(pathToFileURL(module).href);
    return { printed };
  } catch (error) {
    return { printed, error: inspect(error) };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const cluster = await startTestCluster({ client: { timeoutMs: 60_000 } });
  globalThis.kv = cluster.client;
  process.env.SEAWORTHY_ENDPOINTS = cluster.endpoints.join();
  const results = [];
  for (const module of JSON.parse(line)) results.push(await run(module));
  await cluster.close();
  process.stdout.write(`${JSON.stringify(results)}\n`);
}
