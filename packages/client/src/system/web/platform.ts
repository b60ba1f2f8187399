import type { Platform } from '../platform.ts';
import { jsonRequests } from './request-json.ts';
import { webSockets } from './web-socket.ts';

// Compilers of `await using` fall back to this symbol where the platform has none. It is set before the client's
// classes are defined.
(Symbol as { asyncDispose?: symbol }).asyncDispose ??= Symbol.for('Symbol.asyncDispose');

// The client keeps these functions, so that fake timers which a test enables later do not stop it.
const { setTimeout, clearTimeout, queueMicrotask } = globalThis;

/** Browsers, their workers, and edge runtimes. */
export const platform: Platform = {
  clock: {
    monotonicNow: performance.now.bind(performance),
    schedule: (delayMs, run) => {
      const timer = setTimeout(run, delayMs);
      return () => clearTimeout(timer);
    },
    // A timer is not used, because browsers delay the timers of a hidden tab by a second or more.
    defer: (run) => queueMicrotask(run),
  },
  // eslint-disable-next-line no-console -- the only place for warnings here
  warn: (code, text) => console.warn(`[${code}] ${text}`),
  webSockets,
  jsonRequests,
};
