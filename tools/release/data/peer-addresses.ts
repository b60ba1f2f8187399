import { once } from 'node:events';
import { createServer } from 'node:net';

import { until } from '@seaworthy/test-support';

/**
 * Gives the members consecutive ports, and waits until those ports are free. A data directory stores the addresses of
 * its peers, and its node contacts them when it starts. The ports are therefore fixed, and lie outside the range that
 * all other tests use.
 */
export async function peerAddresses(
  members: readonly string[],
  firstPort: number,
): Promise<Record<string, string>> {
  const addresses: Record<string, string> = {};
  for (const [position, member] of members.entries()) {
    const port = firstPort + position;
    await until(`port ${port} to be free`, () => listenOnce(port), { retryOnError: true });
    addresses[member] = `127.0.0.1:${port}`;
  }
  return addresses;
}

async function listenOnce(port: number): Promise<true> {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  await once(server.close(), 'close');
  return true;
}
