import type { Platform } from '../platform.ts';
import { realClock } from './real-clock.ts';
import { jsonRequests } from './request-json.ts';
import { webSockets } from './web-socket.ts';

/** The platform for Node.js, and for Bun and Deno, which provide Node's modules. */
export const platform: Platform = {
  clock: realClock(),
  warn: (code, text) => process.emitWarning(text, { code }),
  webSockets,
  jsonRequests,
};
