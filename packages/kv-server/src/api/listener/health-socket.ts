import { once } from 'node:events';
import { lstat, unlink } from 'node:fs/promises';
import type { Server } from 'node:http';
import { connect } from 'node:net';

import type { Warning } from '@seaworthy/replica/internal';

import type { ClientListenerOptions } from './client-listener.ts';
import { createHealthServer } from './health-server.ts';

/** The smallest `sun_path` of the supported systems. For a longer path, Node.js says only `EINVAL`. */
const MAX_PATH_BYTES = 103;

/**
 * Serves health checks on a Unix socket, so that a probe needs no port and no certificate. The container image sets the
 * path for every server, so an unusable path must not stop the server. It causes only a warning, and the result is
 * null.
 */
export async function openHealthSocket(
  path: string,
  fetch: ClientListenerOptions['fetch'],
  onWarning: (warning: Warning) => void,
): Promise<Server | null> {
  try {
    if (Buffer.byteLength(path) > MAX_PATH_BYTES)
      throw new RangeError(`the path is longer than ${MAX_PATH_BYTES} bytes`);
    if (await isStaleSocket(path)) await unlink(path);
    const server = createHealthServer(fetch).listen({ path });
    await once(server, 'listening');
    return server;
  } catch (error) {
    const message = `health checks are not answered at ${path}: ${(error as Error).message}. Choose another --health-socket`;
    onWarning({ component: 'server', code: 'health_socket', message });
    return null;
  }
}

/** Whether `path` is a socket that a killed process left behind. */
async function isStaleSocket(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => null);
  if (found?.isSocket() !== true) return false;
  const probe = connect({ path });
  try {
    await once(probe, 'connect');
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
  } finally {
    probe.destroy();
  }
}
