import { createServer, type Server } from 'node:http';

import { getRequestListener, type HttpBindings } from '@hono/node-server';

import { HttpError } from '../http/http-error.ts';
import type { ClientListenerOptions } from './client-listener.ts';

const PATHS: ReadonlySet<string> = new Set(['/livez', '/readyz', '/metrics']);
/** Few ask, and none of them needs to stay connected. */
const MAX_CONNECTIONS = 32;

/**
 * Answers health checks and metrics for a port of their own. Node.js accepts one connection of a port in each turn of the event
 * loop, so at the port for clients a check may wait behind hundreds of them.
 */
export function createHealthServer(fetch: ClientListenerOptions['fetch']): Server {
  const listen = getRequestListener(
    (request, bindings) =>
      PATHS.has(new URL(request.url).pathname)
        ? fetch(request, bindings as HttpBindings)
        : new HttpError('not_found', 'this port is for /livez, /readyz and /metrics').toResponse(),
    { overrideGlobalObjects: false },
  );
  const server = createServer((request, response) => void listen(request, response));
  server.maxConnections = MAX_CONNECTIONS;
  return server;
}
