import type { VirtualClock } from '@seaworthy/core/testing';

const LIMIT_MS = 600_000;

/** Advances the clock by a millisecond per microtask until `promise` settles. Returns its value, or its error. */
export async function settleInVirtualTime(clock: VirtualClock, promise: Promise<unknown>): Promise<unknown> {
  const outcomes: unknown[] = [];
  const keep = (outcome: unknown): number => outcomes.push(outcome);
  promise.then(keep, keep);
  for (let elapsedMs = 0; outcomes.length === 0; elapsedMs++) {
    if (elapsedMs > LIMIT_MS) throw new Error(`the call did not end within ${LIMIT_MS} ms of virtual time`);
    await Promise.resolve();
    clock.advance(1);
  }
  return outcomes[0];
}
