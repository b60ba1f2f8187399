import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

import { until } from './until.ts';

// Below the ephemeral range, so that no outgoing connection takes a port before its server listens, or while it restarts.
const FIRST = 15_000;
const END = 30_000;

/** A port that was handed out looks free until its server listens, so it is never handed out again. */
const handedOut = new Set<number>();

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

/** The first of `count` consecutive free ports, such that as many are free from `offset` above it. */
export function freeBasePort(count: number, offset: number): Promise<number> {
  const probe = async (): Promise<number | undefined> => {
    const base = randomInt(FIRST, END - offset - count);
    const ports = new Set(Array.from({ length: count }, (_, at) => [base + at, base + offset + at]).flat());
    for (const port of ports) {
      if (handedOut.has(port)) return undefined;
      handedOut.add(port);
      if (!(await isFree(port))) return undefined;
    }
    return base;
  };
  return until(`free ports between ${FIRST} and ${END}`, probe);
}

function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
