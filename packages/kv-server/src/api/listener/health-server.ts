import { createServer, type Server } from 'node:http';

import { getRequestListener, type HttpBindings } from '@hono/node-server';

import { HttpError } from '../http/http-error.ts';
import type { ClientListenerOptions } from './client-listener.ts';

const PATHS = /^\/(?:(?:livez|readyz)(?:\/\w+)?|health|metrics)$/;
/** Probes and scrapers are few, and do not need persistent connections. */
const MAX_CONNECTIONS = 32;

/**
 * Serves health checks and metrics on a separate port. Node.js accepts one connection per port in each tick
 * of the event loop, so on the client port a check may wait behind hundreds of connections.
 */
export function createHealthServer(fetch: ClientListenerOptions['fetch']): Server {
  const listen = getRequestListener(
    (request, bindings) =>
      PATHS.test(new URL(request.url).pathname)
        ? fetch(request, bindings as HttpBindings)
        : new HttpError('not_found', 'this port is for /livez, /readyz, /health and /metrics').toResponse(),
    { overrideGlobalObjects: false },
  );
  const server = createServer((request, response) => void listen(request, response));
  server.maxConnections = MAX_CONNECTIONS;
  return server;
}
