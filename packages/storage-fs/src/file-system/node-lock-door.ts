import { open, unlink } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { basename, dirname } from 'node:path';

import { errno } from '../errors.ts';

/**
 * A socket in a directory. Any process on this machine that shares the directory can tell whether the socket is open,
 * even from another container.
 */
export interface Door {
  /** The socket's name in the directory; empty if no socket could be opened. */
  readonly name: string;
  close(): Promise<void>;
}

const NONE: Door = { name: '', close: () => Promise.resolve() };

let doors = 0;

/**
 * Opens a socket beside `path`. The socket closes when this process ends for any reason, and does not keep the process
 * alive.
 */
export async function openDoor(path: string): Promise<Door> {
  // On other platforms, two containers on one machine cannot be distinguished from two machines.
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

/**
 * Whether the process that opened the socket `name` beside `path` is still alive. Also true if that cannot be
 * determined.
 */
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

/**
 * Gives `use` a name for the directory of `path` that is short enough for a socket address, which has at most 107
 * bytes.
 */
async function within<Value>(path: string, use: (directory: string) => Promise<Value>): Promise<Value> {
  const directory = await open(dirname(path));
  try {
    return await use(`/proc/self/fd/${directory.fd}`);
  } finally {
    await directory.close();
  }
}
