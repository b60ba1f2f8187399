import { systemClock, type Clock, type RaftNode } from '@seaworthy/core';

import { pause } from '../util/pause.ts';

const CHECK_MS = 5;
/** A clock that has run no deferred task after this much real time is taken to stand still. */
const STANDSTILL_MS = 1_000;

/**
 * Whether `clock` advances on its own. A test may advance its clock only once it has the replica, and no replay can run
 * while the clock stands still.
 */
export function isAdvancing(clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    // Deferred too, so that a blocked event loop runs the other task first.
    const cancel = systemClock.schedule(STANDSTILL_MS, () => systemClock.defer(() => resolve(false)));
    clock.defer(() => {
      cancel();
      resolve(true);
    });
  });
}

/** Resolves once a node that has just started has applied what it knew to be committed, up to `limit`, or once it `hasEnded`. */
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
