import { createSocket, type Socket } from 'node:dgram';
import { createServer } from 'node:net';

import { ChaosError } from '../../errors.ts';

// Below the ephemeral port range, so that no outgoing connection takes the port of a node while the node is
// down.
const FIRST = 17_000;
const LAST = 29_999;

/**
 * A port looks free until its node listens, and again while the node is down. So a process takes ports only from blocks
 * that it has locked, by binding the first port of the block for UDP.
 */
const BLOCK_SIZE = 50;
/** A process that performs many runs releases its oldest blocks once it holds this many. */
const MAX_LOCKS = 10;

/** Shared by all runs in this process, so that they get different ports. */
const candidates = lockedPorts();

/**
 * Finds free loopback ports. `taken` lists ports to avoid because they belong to nodes that may be down. If `first` is
 * given, the search starts there. Otherwise the ports are guaranteed to differ from those of any concurrent run.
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
  for (let step = 0; step < size && found.length < count; step += 1) {
    const port = first === undefined ? (await candidates.next()).value : first + step;
    if (port === undefined || taken.includes(port)) continue;
    if ((await isFreeForTcp(port)) && (await isFreeForUdp(port))) found.push(port);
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

/** Cycles through the range. Yields `undefined` for a block that another process has locked, so that the search can end. */
async function* lockedPorts(): AsyncGenerator<number | undefined, never> {
  const blocks = (LAST - FIRST + 1) / BLOCK_SIZE;
  const locks: Socket[] = [];
  for (let block = process.pid; ; block += 1) {
    const start = FIRST + (block % blocks) * BLOCK_SIZE;
    const lock = await bindUdp(start);
    if (lock === undefined) {
      yield undefined;
      continue;
    }
    if (locks.push(lock.unref()) > MAX_LOCKS) locks.shift()?.close();
    for (let port = start + 1; port < start + BLOCK_SIZE; port += 1) yield port;
  }
}

async function isFreeForTcp(port: number): Promise<boolean> {
  const server = createServer();
  return await new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

async function isFreeForUdp(port: number): Promise<boolean> {
  const socket = await bindUdp(port);
  return socket !== undefined && (await new Promise((resolve) => socket.close(() => resolve(true))));
}

async function bindUdp(port: number): Promise<Socket | undefined> {
  const socket = createSocket('udp4');
  return await new Promise((resolve) => {
    socket.once('error', () => socket.close(() => resolve(undefined)));
    socket.bind(port, '127.0.0.1', () => resolve(socket));
  });
}
