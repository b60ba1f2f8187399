// A process that removes what a runner leaves behind, even after SIGKILL. Each line of its standard input lists all resources of the
// runner. The kernel closes that pipe when the runner ends, in whatever way.
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

import { poll } from '../../../../util/retry.ts';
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
    // The runner ended in the middle of this line, so the previous line is still valid.
  }
}

const quietMs = resources.some(({ kind }) => kind === 'containers') ? ENGINE_MS : RETRY_MS;
await poll(
  async () => {
    if (removeNow(resources, owner)) return false;
    await delay(quietMs);
    return !removeNow(resources, owner);
  },
  { timeoutMs: GIVE_UP_MS, intervalMs: RETRY_MS },
);
