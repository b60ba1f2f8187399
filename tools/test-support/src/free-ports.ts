import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

import { until } from './until.ts';

// The ports lie above the highest port that `fetch` refuses, and below the ports of the chaos runner. They are also
// below the ephemeral range, so that no outgoing connection takes a port before its server listens, or while the server
// restarts.
const FIRST = 10_100;
const END = 17_000;
/** Each process has a range of this size to itself, because a port looks free until its server listens. */
const RANGE_SIZE = 430;

let rangeStart: Promise<number> | undefined;
/** The next position to try in the range. */
let cursor = 0;
/**
 * The most recently handed-out ports, oldest first. Their servers may not be listening yet, or may be down for a
 * restart.
 */
const recent: number[] = [];

/** A free port of the loopback interface, for a server whose address must be known before it starts. */
export function freePort(): Promise<number> {
  return freeBasePort(1, 0);
}

/** `count` different free ports. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await freePort());
  return ports;
}

/**
 * Returns the first of `count` consecutive free ports. Another `count` consecutive ports are free starting at that port
 * plus `offset`.
 */
export async function freeBasePort(count: number, offset: number): Promise<number> {
  const start = await (rangeStart ??= until('a range of ports that no other process uses', lockRange));
  const probe = async (): Promise<number | undefined> => {
    if (cursor + offset + count > RANGE_SIZE) cursor = 0;
    const base = start + cursor++;
    const ports = new Set(Array.from({ length: count }, (_, at) => [base + at, base + offset + at]).flat());
    if (recent.some((port) => ports.has(port))) return undefined;
    recent.push(...ports);
    recent.splice(0, recent.length - RANGE_SIZE / 2);
    for (const port of ports) if (!(await isFree(port))) return undefined;
    return base;
  };
  return until(`free ports between ${start} and ${start + RANGE_SIZE}`, probe, { intervalMs: 0 });
}

/**
 * Locks a range by binding a UDP socket to the port just before the range. Such a lock works across checkouts and
 * users, and is released when the process ends.
 */
async function lockRange(): Promise<number | undefined> {
  for (let port = FIRST; port + RANGE_SIZE < END; port += RANGE_SIZE + 1) {
    const socket = createSocket('udp4').unref();
    const isLocked = await new Promise((resolve) => {
      socket.once('error', () => socket.close(() => resolve(false)));
      socket.bind(port, '127.0.0.1', () => resolve(true));
    });
    if (isLocked) return port + 1;
  }
  return undefined;
}

function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
