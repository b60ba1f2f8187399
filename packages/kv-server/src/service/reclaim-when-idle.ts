import type { Cancel, Clock } from '@seaworthy/core';
import { Poll } from '@seaworthy/replica/internal';

import type { Scheduler } from '../admission/bulk-throttle.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { KvNode } from './kv-node.ts';

const CHECK_MS = 1_000;
/** One step reclaims as much memory as a revision with this many changes would. That takes one or two milliseconds. */
const STEP_CHANGES = 256;

/**
 * Frees the memory of compacted history in the background. Each write frees some of that memory, but a quiet store has
 * too few writes to free all of it.
 */
export function reclaimWhenIdle(
  clock: Clock,
  scheduler: Scheduler,
  machine: KvStateMachine,
  node: Pick<KvNode, 'subscribe'>,
): Cancel {
  let [isWorking, isStopped] = [false, false];
  const step = (): void => {
    isWorking = !isStopped && machine.store.reclaim(STEP_CHANGES);
    if (isWorking) scheduler.defer(step);
  };
  const poll = new Poll(clock, CHECK_MS, () => {
    if (!isWorking) step();
    return machine.store.hasWaste;
  }).follow(node, { progress: true });
  return () => {
    isStopped = true;
    poll.stop();
  };
}
