// Upgrades the nodes of a cluster from an older release to this checkout, one at a time, while clients write. The older
// release must be one that docs/operating/upgrade.md allows for a rolling upgrade.
// npx nx run tools:upgrade [--from DIRECTORY: a built checkout, instead of the last release]
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';

import { connect } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { inDirectory, startServers, stop, untilReady } from '@seaworthy/test-support/servers';

import { buildLastRelease } from '../release/last-release.mjs';

const { values: flags } = parseArgs({ options: { from: { type: 'string' } } });
const HERE = fileURLToPath(new URL('../..', import.meta.url));
const WRITERS = 4;
const APPENDS_BETWEEN = 500;

async function statusOf(endpoint) {
  return await (await fetch(`http://${endpoint}/v1/status?hash=true`)).json();
}

/** Appends one letter after the other to a key, until it is told to stop. */
async function write(kv, key, load) {
  while (!load.isOver) {
    const began = performance.now();
    await kv.append(key, 'x').then(
      () => load.done++,
      (error) => load.errors.push(error),
    );
    load.longestMs = Math.max(load.longestMs, performance.now() - began);
    await pause(5);
  }
}

/** The highest feature level of a built checkout. */
async function featureLevelOf(checkout) {
  const module = resolve(checkout, 'packages/kv-server/dist/machine/entries/level.js');
  return (await import(pathToFileURL(module).href)).NEWEST_LEVEL;
}

async function checkOlderIsRefused(cluster, kv, from) {
  const { endpoints, processes } = cluster;
  await stop([processes[2]], 'SIGTERM');
  const older = cluster.restart(2, from);
  const hasEnded = () => older.exitCode !== null;
  const answers = async () => hasEnded() || (await statusOf(endpoints[2]));
  await until('the older release to answer or end', answers, { retryOnError: true });
  // The check is that nothing happens, so there is no condition to wait for.
  await pause(3_000);
  await kv.increment('number');
  assert.ok(
    hasEnded() ? older.exitCode !== 0 : (await statusOf(endpoints[2])).leader === null,
    'the older release takes part in a cluster that it does not understand',
  );
  console.log(`a node of the older release ${hasEnded() ? `exits with ${older.exitCode}` : 'is refused'}`);
}

await inDirectory(undefined, async (directory) => {
  const from = flags.from ?? buildLastRelease(directory);
  const cluster = await startServers(directory, { checkout: from });
  const { endpoints, processes } = cluster;
  const kv = await connect({ endpoints, timeoutMs: 10_000 });
  const load = { isOver: false, done: 0, errors: [], longestMs: 0 };
  const keys = Array.from({ length: WRITERS }, (_, number) => `log ${number}`);
  const writers = Promise.all(keys.map((key) => write(kv, key, load)));
  for (const position of processes.keys()) {
    const before = load.done;
    await until('appends between two replacements', () => load.done >= before + APPENDS_BETWEEN);
    await stop([processes[position]], 'SIGTERM');
    cluster.restart(position, HERE);
    assert.ok(await untilReady(endpoints[position], processes), 'a server has exited');
    console.log(`n${position + 1} replaced; ${load.done} appends, ${load.errors.length} failed`);
  }
  const { value } = await kv.increment('number', 5);
  load.isOver = true;
  await writers;
  const stored = await Promise.all(keys.map(async (key) => (await kv.get(key)).value.length));
  assert.deepEqual(load.errors, []);
  assert.equal(
    stored.reduce((sum, length) => sum + length, 0),
    load.done,
    'an append took effect twice, or not at all',
  );
  assert.equal(value, 5);
  await until(
    'all replicas to be alike',
    async () => {
      const found = await Promise.all(endpoints.map(statusOf));
      return new Set(found.map(({ applied, stateHash }) => `${applied} ${stateHash}`)).size === 1;
    },
    { retryOnError: true },
  );
  console.log(
    `${load.done} appends, none failed, each once; the longest took ${load.longestMs.toFixed(0)} ms`,
  );

  const [olderLevel, level] = await Promise.all([from, HERE].map(featureLevelOf));
  assert.ok(level >= olderLevel, `this checkout has feature level ${level}, the older one ${olderLevel}`);
  if (olderLevel < level) await checkOlderIsRefused(cluster, kv, from);
  else console.log(`both releases have feature level ${level}, so the older one need not be refused`);
  await kv.close();
  await cluster.stop();
});
