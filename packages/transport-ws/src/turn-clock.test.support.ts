import type { Clock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';

const time = new VirtualClock();
const pending = new Set<object>();
let nextTick: NodeJS.Timeout | null = null;

/** Goes on by a millisecond at most in each turn of the event loop, while a timer is set. */
function running(): VirtualClock {
  nextTick ??= setTimeout(() => {
    nextTick = null;
    time.advance(1);
    if (pending.size > 0) running();
  }, 1).unref();
  return time;
}

/**
 * Time for nodes that talk over real sockets within one process. When a busy machine lets the process wait, time stands still
 * for it: no peer seems silent that could not speak.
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
