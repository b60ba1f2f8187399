import type { IncomingMessage, ServerResponse } from 'node:http';

import { getRequestListener, RequestError } from '@hono/node-server';

import { HttpError } from '../http/http-error.ts';

/**
 * A copy of the type in `@hono/node-server`. It is not imported, because that package's declarations need the browser's
 * types.
 */
interface Bindings {
  incoming: IncomingMessage;
  outgoing: ServerResponse;
}

export type Fetch = (request: Request, bindings: Bindings) => Response | Promise<Response>;

const HEALTH_PATHS = /^\/(?:(?:livez|readyz)(?:\/\w+)?|health)(?:\?|$)/;

export function isHealthCheck({ method, url = '' }: IncomingMessage): boolean {
  return HEALTH_PATHS.test(url) || (method === 'OPTIONS' && url === '/');
}

/**
 * Replaces the global `Request` and `Response` with the versions from `@hono/node-server`, which write a body without
 * turning it into a stream. Call it only in a process that we own, never in an embedding program. The package offers
 * these classes only through this side effect.
 */
export function useLightResponses(): void {
  getRequestListener(() => undefined, { overrideGlobalObjects: true });
}

/** The adapter refuses some URLs before they reach a route, and would do so with an empty body. */
function httpErrorOf(error: unknown): HttpError {
  if (!(error instanceof RequestError)) return new HttpError('internal', 'internal server error');
  return new HttpError(
    'invalid_request',
    `the URL or the host is invalid (${error.message}); in a key or name, write slashes as %2F and backslashes as %5C`,
  );
}

/** Adapts `fetch` so that it can answer the requests of a `node:http` server. */
export function requestListener(fetch: Fetch): (request: IncomingMessage, response: ServerResponse) => void {
  const listen = getRequestListener((request, bindings) => fetch(request, bindings as Bindings), {
    // HTTP/1.0 needs no `Host` header.
    hostname: 'localhost',
    // Replacing the global Request and Response would affect a program that embeds this server.
    overrideGlobalObjects: false,
    errorHandler: (error) => httpErrorOf(error).toResponse(),
  });
  return (request, response) => {
    // Unless it is configured with a method and a path, HAProxy sends `OPTIONS /` as its health check.
    if (request.method === 'OPTIONS' && request.headers.origin === undefined && isHealthCheck(request)) {
      request.method = 'GET';
      if (request.url === '/') request.url = '/readyz';
    }
    void listen(request, response);
  };
}
