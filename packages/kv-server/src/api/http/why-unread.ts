import type { IncomingMessage } from 'node:http';

import { NO_MEMORY } from '../../admission/request-memory.ts';
import type { KvService } from '../../service/kv-service.ts';
import { refusal, tooFast } from '../../service/refusals.ts';
import { HttpError } from './http-error.ts';

/**
 * Load shedding before a body is read. Returns an error if the request exceeds the rate limit or the available memory.
 * This must be cheap, because hundreds of requests may arrive at once.
 */
export function whyUnread(
  { headers, socket, url = '' }: IncomingMessage,
  service: KvService,
): HttpError | null {
  const { memory, limits, rates } = service;
  const length = Number(headers['content-length'] ?? 0);
  // Health checks and metrics are outside /v1 and /v3, and are not rate limited.
  const waitMs = /^\/v[13]/.test(url) ? (rates?.take(socket.remoteAddress ?? '', length) ?? 0) : 0;
  if (waitMs > 0) {
    const { code, message, retryAfterMs } = service.refused(tooFast(waitMs));
    const seconds = String(Math.ceil(retryAfterMs / 1_000));
    return new HttpError(code, message, { headers: { 'retry-after': seconds }, details: { retryAfterMs } });
  }
  if (length > limits.frameBytes || memory.hasCapacity(length)) return null;
  const { code, message } = service.refused(refusal('busy', NO_MEMORY));
  return new HttpError(code, message);
}
