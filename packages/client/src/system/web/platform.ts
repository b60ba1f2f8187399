import type { Platform } from '../platform.ts';
import { jsonRequests } from './request-json.ts';
import { webSockets } from './web-socket.ts';

// Compilers of `await using` fall back to this symbol where the platform has none. It is set before the client's
// classes are defined.
(Symbol as { asyncDispose?: symbol }).asyncDispose ??= Symbol.for('Symbol.asyncDispose');

/** Browsers, their workers, and edge runtimes. */
export const platform: Platform = {
  // No timer: a browser delays those of a hidden tab by a second or more.
  defer: (run) => queueMicrotask(run),
  // eslint-disable-next-line no-console -- the only place for warnings here
  warn: (code, text) => console.warn(`[${code}] ${text}`),
  webSockets,
  jsonRequests,
};
