// A process that removes what a runner leaves behind, even after SIGKILL. Each line of its standard input lists all resources of the
// runner. The kernel closes that pipe when the runner ends, in whatever way.
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

import { removeNow, type Resource } from './resource.ts';

const GIVE_UP_MS = 60_000;
const RETRY_MS = 100;
/**
 * The engine completes a command that the runner had begun, so a container or network may appear this much
 * later.
 */
const ENGINE_MS = 3000;

// A supervisor that ends the runner may send these to all of its processes.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);

const [owner = ''] = process.argv.slice(2);
let resources: readonly Resource[] = [];
for await (const line of createInterface({ input: process.stdin })) {
  try {
    resources = JSON.parse(line) as readonly Resource[];
  } catch {
    // The runner ended in the middle of this line; the one before it holds.
  }
}

const deadline = performance.now() + GIVE_UP_MS;
const quietMs = resources.some(({ kind }) => kind === 'containers') ? ENGINE_MS : RETRY_MS;
do {
  while (removeNow(resources, owner) && performance.now() < deadline) await delay(RETRY_MS);
  await delay(quietMs);
} while (removeNow(resources, owner) && performance.now() < deadline);
