import { systemClock, type Clock, type RaftNode } from '@seaworthy/core';

import { pause } from '../util/pause.ts';

const CHECK_MS = 5;
/** If a clock has not run a deferred task after this much real time, it is assumed to be standing still. */
const STANDSTILL_MS = 1_000;

/**
 * Whether `clock` advances on its own. A test may advance its clock only once it has the replica, and no replay can run
 * while the clock stands still.
 */
export function isAdvancing(clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    // This result is deferred too. If the event loop was merely blocked, the task on `clock` then still runs first.
    const cancel = systemClock.schedule(STANDSTILL_MS, () => systemClock.defer(() => resolve(false)));
    clock.defer(() => {
      cancel();
      resolve(true);
    });
  });
}

/**
 * Resolves once a node that has just started has applied the entries that it knew to be committed, up to `limit`. It
 * also resolves as soon as `hasEnded` returns true.
 */
export async function untilReplayed(
  node: Pick<RaftNode<unknown>, 'status'>,
  clock: Clock,
  hasEnded: () => boolean,
  limit: number,
): Promise<void> {
  // The node raises its commit index in a deferred step.
  await new Promise<void>((resolve) => clock.defer(resolve));
  const { commit } = node.status();
  while (node.status().applied < Math.min(commit, limit) && !hasEnded()) await pause(clock, CHECK_MS);
}
