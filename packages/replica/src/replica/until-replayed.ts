import type { Clock, RaftNode } from '@seaworthy/core';

import { pause } from '../util/pause.ts';

const CHECK_MS = 5;

/** Resolves once a node that has just started has applied what it knew to be committed, or once it `hasEnded`. */
export async function untilReplayed(
  node: Pick<RaftNode<unknown>, 'status'>,
  clock: Clock,
  hasEnded: () => boolean,
): Promise<void> {
  // The node raises its commit index in a deferred step.
  await new Promise<void>((resolve) => clock.defer(resolve));
  const { commit } = node.status();
  while (node.status().applied < commit && !hasEnded()) await pause(clock, CHECK_MS);
}
