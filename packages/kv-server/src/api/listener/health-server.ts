import { createServer, type IncomingMessage, type Server } from 'node:http';

import { HttpError } from '../http/http-error.ts';
import { requestListener, type Fetch } from './request-listener.ts';

const PATHS = /^\/(?:(?:livez|readyz)(?:\/\w+)?|health|metrics)$/;
/** Probes and scrapers are few, and do not need persistent connections. */
const MAX_CONNECTIONS = 32;

/**
 * Serves health checks and metrics on a separate port. Node.js accepts one connection per port in each tick
 * of the event loop, so on the client port a check may wait behind hundreds of connections.
 */
export function createHealthServer(
  fetch: Fetch,
  refuse?: (request: IncomingMessage) => HttpError | null,
): Server {
  const listen = requestListener((request, bindings) => {
    const refused = PATHS.test(new URL(request.url).pathname)
      ? refuse?.(bindings.incoming)
      : new HttpError('not_found', 'this port is for /livez, /readyz, /health and /metrics');
    return refused?.toResponse() ?? fetch(request, bindings);
  });
  const server = createServer(listen);
  server.maxConnections = MAX_CONNECTIONS;
  return server;
}
