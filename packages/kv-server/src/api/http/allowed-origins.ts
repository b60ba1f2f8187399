import type { IncomingMessage, ServerResponse } from 'node:http';

import type { Clock } from '@seaworthy/core';

import { markOtherOrigin } from '../../service/auth/caller.ts';
import { parseOrigin } from '../../util/origin.ts';
import { isCrossOrigin } from './browsers.ts';

/**
 * How long a browser may cache the answer to a preflight. An origin that was taken off the list may keep working for
 * this long.
 */
const PREFLIGHT_SECONDS = 600;
/** Any page can cause a refusal, so only this many origins are reported in each period. */
const MAX_REPORTS = 10;
const REPORT_PERIOD_MS = 60_000;
const MAX_REPORTED_CHARACTERS = 200;

/**
 * Cross-origin resource sharing (CORS), for HTTP and the native WebSocket. `Access-Control-Allow-Credentials` is never
 * sent. A page therefore has only the rights of the token that it presents, and not the rights of the browser's user.
 */
export class AllowedOrigins {
  readonly #origins: ReadonlySet<string>;
  readonly #clock: Clock;
  readonly #onRefused: (message: string) => void;
  readonly #reported = new Set<string>();
  #periodEndsAt = -Infinity;

  /** `origins` may include `*` for all. Throws if an entry is not a valid origin. */
  constructor(origins: readonly string[], clock: Clock, onRefused: (message: string) => void) {
    this.#origins = new Set(origins.map(checkedOrigin));
    this.#clock = clock;
    this.#onRefused = onRefused;
  }

  /**
   * Whether a request comes from a page of another, allowed origin. If so, the request is marked as cross-origin. An
   * origin that is not allowed is reported.
   */
  admit(request: IncomingMessage): boolean {
    const { origin, 'sec-fetch-site': site } = request.headers;
    if (origin === undefined || !isCrossOrigin(request)) return false;
    const isAllowed = this.#origins.has(origin) || this.#origins.has('*');
    if (isAllowed) markOtherOrigin(request);
    // Do not report the server's own page. Behind a proxy that rewrites `Host`, its HTTP requests look cross-origin,
    // but they are served.
    else if (site !== 'same-origin') this.#report(origin.slice(0, MAX_REPORTED_CHARACTERS));
    return isAllowed;
  }

  /**
   * Admits an HTTP request and sets the CORS headers of its response. Returns true if the request was a preflight,
   * which has then been answered.
   */
  answerPreflight(request: IncomingMessage, response: ServerResponse): boolean {
    if (!this.admit(request)) return false;
    const { origin = '', 'access-control-request-method': method } = request.headers;
    response.setHeader('access-control-allow-origin', origin);
    response.setHeader('access-control-expose-headers', '*');
    response.setHeader('vary', 'origin');
    if (request.method !== 'OPTIONS' || method === undefined) return false;
    response.writeHead(204, {
      'access-control-allow-methods': 'GET, HEAD, PUT, POST, DELETE',
      // `*` would not cover `Authorization`.
      'access-control-allow-headers': request.headers['access-control-request-headers'] ?? '',
      'access-control-max-age': String(PREFLIGHT_SECONDS),
    });
    response.end();
    return true;
  }

  #report(origin: string): void {
    const now = this.#clock.monotonicNow();
    if (now >= this.#periodEndsAt) {
      this.#reported.clear();
      this.#periodEndsAt = now + REPORT_PERIOD_MS;
    }
    if (this.#reported.has(origin) || this.#reported.size >= MAX_REPORTS) return;
    this.#reported.add(origin);
    this.#onRefused(
      `web pages of ${JSON.stringify(origin)} may not use this server. If they are yours, add the origin to --allowed-origins`,
    );
  }
}

function checkedOrigin(text: string): string {
  const origin = parseOrigin(text);
  if (origin === undefined)
    throw new RangeError(
      `expected allowedOrigins such as https://app.example.com, got ${JSON.stringify(text)}`,
    );
  return origin;
}
