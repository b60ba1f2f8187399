import type { IncomingMessage, ServerResponse } from 'node:http';

import { getRequestListener } from '@hono/node-server';

/** As in `@hono/node-server`, whose declarations would need the types of a browser. */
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
 * Replaces the global `Request` and `Response` with those of `@hono/node-server`, which write a body without making a
 * stream of it. Only for a process of our own. The package offers them only as this side effect.
 */
export function useLightResponses(): void {
  getRequestListener(() => undefined, { overrideGlobalObjects: true });
}

/** Lets `fetch` answer the requests of a server of `node:http`. */
export function requestListener(fetch: Fetch): (request: IncomingMessage, response: ServerResponse) => void {
  const listen = getRequestListener((request, bindings) => fetch(request, bindings as Bindings), {
    // HTTP/1.0 needs no `Host` header.
    hostname: 'localhost',
    // Replacing the global Request and Response would affect a program that embeds this server.
    overrideGlobalObjects: false,
  });
  return (request, response) => {
    // Unless it is given a method and a path, HAProxy checks with `OPTIONS /`.
    if (request.method === 'OPTIONS' && request.headers.origin === undefined && isHealthCheck(request)) {
      request.method = 'GET';
      if (request.url === '/') request.url = '/readyz';
    }
    void listen(request, response);
  };
}
