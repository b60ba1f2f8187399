// Node.js has no call for the length of a socket's send queue, nor for its limit.
import { fstatSync } from 'node:fs';
import type { Socket } from 'node:net';

import { readOrNothing } from './read-or-nothing.ts';

/** The bytes that the kernel holds for the peer of a socket. */
export type SendQueues = (socket: Socket) => number;

/** `tx_queue` and `inode` of a line. */
const QUEUE = /^ *\d+: \S+ \S+ \S+ (?!0{8})(\w{8}):\S+(?: +\S+){4} +(\d+)/gm;

/** The send queues of all TCP sockets at the first call of the result, on Linux. Elsewhere they are all 0. */
export function sendQueues(): SendQueues {
  let byInode: ReadonlyMap<number, number> | undefined;
  return (socket) => ((byInode ??= readQueues()).size === 0 ? 0 : (byInode.get(inodeOf(socket)) ?? 0));
}

function readQueues(): ReadonlyMap<number, number> {
  const byInode = new Map<number, number>();
  for (const path of ['/proc/self/net/tcp', '/proc/self/net/tcp6'])
    for (const [, bytes = '', inode] of readOrNothing(path).matchAll(QUEUE))
      byInode.set(Number(inode), parseInt(bytes, 16));
  return byInode;
}

/** Closes with a reset, because after an orderly close the kernel would keep the send queue. */
export function resetConnection(socket: Socket): void {
  // Only the TCP socket below a TLS socket can be reset.
  const tcp = (socket as { _parent?: Socket | null })._parent ?? socket;
  try {
    tcp.resetAndDestroy();
  } catch {
    // The socket is no TCP socket, and is closed below.
  }
  socket.destroy();
}

const inodes = new WeakMap<Socket, number>();

function inodeOf(socket: Socket): number {
  const fd = (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
  if (fd >= 0 && !inodes.has(socket)) inodes.set(socket, fstatSync(fd).ino);
  return inodes.get(socket) ?? -1;
}
