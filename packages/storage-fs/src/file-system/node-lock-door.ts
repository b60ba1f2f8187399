import { open, unlink } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { basename, dirname } from 'node:path';

import { errno } from '../errors.ts';

/** A socket in a directory. Any process that shares the directory on this machine, from whatever container, can tell whether it is open. */
export interface Door {
  /** Its name in the directory; empty where none can be had. */
  readonly name: string;
  close(): Promise<void>;
}

const NONE: Door = { name: '', close: () => Promise.resolve() };

let doors = 0;

/** Opens a socket beside `path`. It closes with this process, however that ends, and does not keep it alive. */
export async function openDoor(path: string): Promise<Door> {
  // Elsewhere nothing tells two containers of one machine from two machines.
  if (process.platform !== 'linux') return NONE;
  const name = `${basename(path)}.door.${process.pid}.${Date.now()}.${doors++}`;
  return await within(path, async (directory) => {
    const server = createServer((socket) => socket.destroy()).unref();
    const opened = new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(`${directory}/${name}`, resolve);
    });
    try {
      await opened;
    } catch {
      return NONE;
    }
    const close = async (): Promise<void> => {
      await new Promise((resolve) => server.close(resolve));
      await removeDoor(path, name);
    };
    return { name, close };
  });
}

/** Whether the process lives that opened the socket `name` beside `path`; also true where that cannot be told. */
export function isAnswered(path: string, name: string): Promise<boolean> {
  return within(path, async (directory) => {
    const error = await new Promise<unknown>((resolve) => {
      const socket = connect(`${directory}/${name}`, () => resolve(null));
      socket.once('error', resolve);
      socket.once('connect', () => socket.destroy());
    });
    return errno(error) !== 'ECONNREFUSED' && errno(error) !== 'ENOENT';
  });
}

/** Removes a socket at which no process listens. */
export async function removeDoor(path: string, name: string): Promise<void> {
  if (name !== '') await unlink(`${dirname(path)}/${name}`).catch(() => undefined);
}

/** Names the directory of `path` so that a socket in it fits into the 107 bytes that its address may have. */
async function within<Value>(path: string, use: (directory: string) => Promise<Value>): Promise<Value> {
  const directory = await open(dirname(path));
  try {
    return await use(`/proc/self/fd/${directory.fd}`);
  } finally {
    await directory.close();
  }
}
