import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';

import { ChaosError, messageOf } from '../errors.ts';

/** Listens on the loopback port that `--port` names, and returns the port that the server got. */
export async function listenLocally(server: Server, port: number): Promise<number> {
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
  } catch (cause) {
    const isInUse = (cause as NodeJS.ErrnoException).code === 'EADDRINUSE';
    const problem = isInUse
      ? `port ${port} is in use`
      : `cannot listen on port ${port} (${messageOf(cause)})`;
    const advice = 'choose another with --port, or any free one with --port 0';
    throw new ChaosError('bad_arguments', `${problem}; ${advice}`, { cause });
  }
  return (server.address() as AddressInfo).port;
}
