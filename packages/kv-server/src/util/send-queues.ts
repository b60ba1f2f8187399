// Node.js has no API for the length of a socket's send queue, or for its limit. Linux exposes the lengths only in a
// table of all TCP sockets in the network namespace. Producing that table takes the kernel a few microseconds per
// socket.
import { fstatSync } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Socket } from 'node:net';

/** One reading of the kernel's table. */
export interface SendQueues {
  /** The bytes that the kernel holds for the peer of a socket. */
  readonly bytesOf: (socket: Socket) => number;
  /** The number of sockets in the table, including the sockets of other programs. */
  readonly sockets: number;
}

/** Reads the send queues, and calls `done` once. */
export type ReadSendQueues = (done: (queues: SendQueues) => void) => void;

const TABLES = ['/proc/self/net/tcp', '/proc/self/net/tcp6'];
/** Extracts `tx_queue` and `inode` from a line of the table. */
const QUEUE = /^ *\d+: \S+ \S+ \S+ (?!0{8})(\w{8}):\S+(?: +\S+){4} +(\d+)/gm;
/**
 * The table is read into many small buffers. The kernel returns less than a page for each buffer, and ends a read at
 * the first buffer that it cannot fill. With many small buffers, one read in the thread pool returns as many lines as
 * can be parsed in about a millisecond.
 */
const BUFFER_BYTES = 2_048;
const BUFFERS = 128;

/** Reads in the thread pool, so the event loop is not blocked. On systems other than Linux, all queues are 0. */
export function readSendQueues(done: (queues: SendQueues) => void, tables: readonly string[] = TABLES): void {
  const byInode = new Map<number, number>();
  let sockets = 0;
  const parse = (lines: string): void => {
    for (let at = lines.indexOf('\n'); at >= 0; at = lines.indexOf('\n', at + 1)) sockets++;
    for (const [, bytes = '', inode] of lines.matchAll(QUEUE))
      byInode.set(Number(inode), parseInt(bytes, 16));
  };
  const bytesOf = (socket: Socket): number => (byInode.size === 0 ? 0 : (byInode.get(inodeOf(socket)) ?? 0));
  const readAll = async (): Promise<void> => {
    const memory = Buffer.allocUnsafeSlow(BUFFERS * BUFFER_BYTES);
    // A host without IPv6 lacks the second table.
    for (const path of tables) await readLines(path, memory, parse).catch(() => undefined);
  };
  void readAll().then(() => done({ bytesOf, sockets }));
}

/** Passes the file to `onLines` in pieces of whole lines. */
async function readLines(path: string, memory: Buffer, onLines: (lines: string) => void): Promise<void> {
  const buffers = Array.from({ length: BUFFERS }, (_, at) =>
    memory.subarray(at * BUFFER_BYTES, (at + 1) * BUFFER_BYTES),
  );
  const file = await open(path);
  try {
    for (let rest = ''; ;) {
      const { bytesRead } = await file.readv(buffers);
      if (bytesRead === 0) return;
      const text = rest + memory.toString('latin1', 0, bytesRead);
      const end = text.lastIndexOf('\n') + 1;
      onLines(text.slice(0, end));
      rest = text.slice(end);
    }
  } finally {
    await file.close();
  }
}

/** Closes with a reset, because after an orderly close the kernel would keep the send queue. */
export function resetConnection(socket: Socket): void {
  // Only the TCP socket below a TLS socket can be reset.
  const tcp = (socket as { _parent?: Socket | null })._parent ?? socket;
  try {
    tcp.resetAndDestroy();
  } catch {
    // The socket is not a TCP socket, and is closed below.
  }
  socket.destroy();
}

const inodes = new WeakMap<Socket, number>();

function inodeOf(socket: Socket): number {
  const fd = (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
  if (fd >= 0 && !inodes.has(socket)) inodes.set(socket, fstatSync(fd).ino);
  return inodes.get(socket) ?? -1;
}
