import type { Clock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';

const time = new VirtualClock();
let ticks: NodeJS.Timeout | null = null;

/** Goes on by a millisecond at most in each turn of the event loop, from the first use on. */
function running(): VirtualClock {
  ticks ??= setInterval(() => time.advance(1), 1).unref();
  return time;
}

/**
 * Time for nodes that talk over real sockets within one process. When a busy machine lets the process wait, time stands still
 * for it: no peer seems silent that could not speak.
 */
export const turnClock: Clock = {
  monotonicNow: () => running().monotonicNow(),
  wallNow: () => running().wallNow(),
  schedule: (delayMs, run) => running().schedule(delayMs, run),
  defer: (run) => void setImmediate(run),
};
