// Code shared by the scripts in this folder.
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import { startSystem } from '@seaworthy/chaos/runner';

import { client } from '../applications/tests.mjs';

/**
 * Runs a script against the system that a test defines. If the script observes harm, it returns a sentence that
 * describes the harm.
 */
export async function confirm({ definition: { compose, system, nodes } }, script) {
  const running = await startSystem(compose ? { compose } : { system, nodes });
  try {
    const harm = await script(running);
    console.log(harm ? `harm: ${harm}` : 'no harm');
  } finally {
    await running.stop();
  }
}

/**
 * Repeats `attempt`, ignoring its errors, and returns its first truthy result. Returns undefined after `ms`
 * milliseconds.
 */
export async function within(ms, attempt, intervalMs = 200) {
  for (const end = performance.now() + ms; performance.now() < end; await delay(intervalMs)) {
    const result = await attempt().catch(() => undefined);
    if (result) return result;
  }
  return undefined;
}

/** Like `within`, but fails if the time runs out. Use it for a step that must succeed on both releases. */
export async function eventually(attempt, intervalMs) {
  const result = (await within(60_000, attempt, intervalMs)) ?? (await attempt());
  assert(result, `This did not succeed: ${attempt}`);
  return result;
}

export async function restart(running, node, downMs = 0) {
  const kill = await running.inject('kill', node);
  await delay(downMs);
  await kill.heal();
}

/**
 * Places one order before the faults and one after them. Reports harm if the second order is accepted but not shipped.
 */
export async function unshippedAfter(shop, faults) {
  const invoke = (f, value) => client(shop.node('api')).invoke({ f, value }, AbortSignal.timeout(5000));
  let last = 0;
  async function ships() {
    await eventually(() => invoke('order', ++last));
    return await within(60_000, async () => (await invoke('read')).value.includes(last));
  }
  assert(await ships(), 'The application does not work without faults.');
  await faults(() => invoke('order', ++last));
  if (await ships()) return undefined;
  await invoke('read');
  return 'an accepted order is not shipped within a minute';
}
