import type { Clock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';

const time = new VirtualClock();
const pending = new Set<object>();
let nextTick: NodeJS.Timeout | null = null;

/**
 * Returns the virtual clock. While a timer is set, the clock advances by at most one millisecond per turn of the event
 * loop.
 */
function running(): VirtualClock {
  nextTick ??= setTimeout(() => {
    nextTick = null;
    time.advance(1);
    if (pending.size > 0) running();
  }, 1).unref();
  return time;
}

/**
 * A clock for nodes that talk over real sockets within one process. It stops while a busy machine keeps the process
 * waiting, so that a peer never seems silent merely because it had no chance to run.
 */
export const turnClock: Clock = {
  monotonicNow: () => running().monotonicNow(),
  wallNow: () => running().wallNow(),
  schedule: (delayMs, run) => {
    const cancel = running().schedule(delayMs, () => {
      pending.delete(cancel);
      run();
    });
    pending.add(cancel);
    return () => {
      pending.delete(cancel);
      cancel();
    };
  },
  defer: (run) => void setImmediate(run),
};
