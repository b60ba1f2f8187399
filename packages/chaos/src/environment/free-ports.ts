import { createServer } from 'node:net';

import { ChaosError } from '../errors.ts';

// Below the range from which systems give ports to outgoing connections, so that nothing takes the port of a node
// while the node is down.
const FIRST = 17_000;
const LAST = 29_999;

/**
 * Ports of the loopback that nobody listens on, but for `taken`: those of nodes that may be down. From `first` on, if that is given;
 * otherwise, runs at the same time are spread by their process ids.
 */
export async function freePorts(
  count: number,
  taken: readonly number[] = [],
  first?: number,
): Promise<number[]> {
  const found: number[] = [];
  const from = first ?? FIRST;
  const last = first === undefined ? LAST : 65_535;
  const size = last - from + 1;
  const begin = first === undefined ? (process.pid * 97) % size : 0;
  for (let step = 0; step < size && found.length < count; step += 1) {
    const port = from + ((begin + step) % size);
    if (!taken.includes(port) && (await isFree(port))) found.push(port);
  }
  if (found.length < count) {
    const range = `${from} to ${last}`;
    throw new ChaosError(
      'environment_unavailable',
      `expected ${count} free ports from ${range}, found ${found.length}`,
    );
  }
  return found;
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return await new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
