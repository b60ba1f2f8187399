import { randomUUID } from 'node:crypto';
import { link, open, readFile, rename, stat, unlink, writeFile, type FileHandle } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

import { errno } from '../errors.ts';
import { LockHeldError, type FileLock } from './file-system.ts';
import { flock, openLocked } from './node-kernel-lock.ts';
import { isAnswered, openDoor, removeDoor } from './node-lock-door.ts';
import { describeThisProcess, isAlive, parseOwner, whereIs, type Owner } from './node-process-owner.ts';
import { PRIVATE_FILE } from './node-modes.ts';

/*
 * Node has no file locks, and the usual substitutes fail in containers, which is where servers often run:
 *
 * - A file with a process id means nothing to another container. Every server is process 1 in its own container, so a
 *   second container on the same volume mistakes a live owner for a dead one.
 * - An abstract socket or a TCP socket belongs to one network namespace, and therefore to one container. A Unix socket
 *   in the directory is visible to other containers, but its path may have at most 107 bytes. It also stays behind when
 *   its owner dies, and processes that try to replace it race with each other.
 *
 * `flock(2)` has none of these problems. The kernel releases the lock when its last descriptor is closed, even after
 * kill -9, and the lock works across containers that share a volume. Such a lock belongs to the open file, not to the
 * process. So a short-lived `flock` program (util-linux, busybox) can inherit our descriptor, take the lock for us, and
 * exit.
 *
 * On systems other than Linux, the kernel locks a second file, the guard, when that file is opened. The holder of the
 * guard also writes its process id to the lock file, for processes that cannot see the guard: earlier releases, and
 * containers in a virtual machine.
 *
 * If no kernel lock is available, the file with the process id is the only lock, and the caller is told so (`weak`).
 * The file also identifies the owner's machine, boot and container. Whether the owner is still alive is checked as
 * follows:
 *
 * - An owner in the same container is looked up among the running processes.
 * - An owner in another container on this machine is checked by connecting to its socket beside the lock file. Each
 *   owner's socket has a unique name, so no process ever has to replace another's socket.
 * - An owner on another machine cannot be checked. It keeps the lock until an operator removes the file.
 */

const RETRY_MS = 1000;

/** Takes the lock represented by `path`; see {@link FileLock}. */
export async function lockFile(path: string): Promise<FileLock> {
  return await (process.platform === 'linux' ? lockByFlock(path) : lockByGuard(path));
}

async function lockByGuard(path: string): Promise<FileLock> {
  // The guard file is never removed. If it were, two processes could lock two different files with the same name.
  const guard = await openLocked(`${path}.guard`);
  if (guard === 'unsupported')
    return await (process.platform === 'win32' ? lockByProcessId(path) : lockByFlock(path));
  if (guard === 'held') throw new LockHeldError(path, parseOwner(await readText(path))?.pid ?? null);
  try {
    const lock = await lockByProcessId(path, process.platform);
    return { weak: false, release: () => lock.release().finally(() => guard.close()) };
  } catch (error) {
    await guard.close();
    throw error;
  }
}

async function lockByFlock(path: string): Promise<FileLock> {
  for (;;) {
    const handle = await open(path, 'a+', PRIVATE_FILE);
    const outcome = await flock(handle.fd).catch(async (error: unknown) => {
      await handle.close();
      throw error;
    });
    if (outcome === 'unsupported') {
      await handle.close();
      return lockByProcessId(path);
    }
    if (outcome === 'held') {
      await handle.close();
      throw new LockHeldError(path, parseOwner(await readText(path))?.pid ?? null);
    }
    // Someone may have removed the file between opening and locking it. Other processes would not see a lock on the
    // removed file, so try again in that case.
    if (await isStill(path, handle)) return keepLock(path, handle);
    await handle.close();
  }
}

async function keepLock(path: string, handle: FileHandle): Promise<FileLock> {
  const released = new AbortController();
  const nameOwner = async (): Promise<void> => {
    await handle.truncate(0);
    await handle.appendFile(describeThisProcess(path, { weak: false, door: '', guard: '' }));
  };
  let retries = Promise.resolve();
  try {
    const owner = parseOwner(await readText(path));
    // A process without the `flock` program cannot see our kernel lock, and holds a weak lock instead.
    if (owner?.more?.weak === true) await assertGone(path, owner);
    await nameOwner();
  } catch (error) {
    if (errno(error) !== 'ENOSPC' && errno(error) !== 'EDQUOT') {
      await handle.close();
      throw error;
    }
    // The kernel's lock works without the owner's name in the file. Continue, because a node on a full disk must be
    // able to start in order to serve reads and free space.
    retries = retry(nameOwner, released.signal);
  }
  const release = async (): Promise<void> => {
    released.abort();
    await retries;
    // The file is not removed, because two processes could then lock two different files of one name. An empty file
    // names no owner.
    await handle.truncate(0).finally(() => handle.close());
  };
  return { weak: false, release };
}

/** Resolves once `attempt` has succeeded, or `signal` is aborted. */
async function retry(attempt: () => Promise<void>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted)
    try {
      await delay(RETRY_MS, undefined, { signal, ref: false });
      return await attempt();
    } catch {
      // The disk is still full.
    }
}

/** Fails with a {@link LockHeldError} unless the owner of a lock is gone for certain. */
async function assertGone(path: string, owner: Owner): Promise<void> {
  switch (whereIs(path, owner)) {
    case 'here':
      if (isAlive(owner)) throw new LockHeldError(path, owner.pid);
      return;
    case 'beside':
      if (await isAnswered(path, owner.more?.door ?? '')) throw new LockHeldError(path, owner.pid);
      return;
    case 'before':
      return;
    case 'elsewhere':
      throw new LockHeldError(path, owner.pid, owner.host);
  }
}

async function isStill(path: string, handle: FileHandle): Promise<boolean> {
  const ours = await handle.stat();
  try {
    const named = await stat(path);
    return named.ino === ours.ino && named.dev === ours.dev;
  } catch (error) {
    if (errno(error) === 'ENOENT') return false;
    throw error;
  }
}

/** Exported for tests. If the caller holds the guard, `guard` is the name of this platform. */
export async function lockByProcessId(path: string, guard = ''): Promise<FileLock> {
  const door = await openDoor(path);
  try {
    await claim(path, describeThisProcess(path, { weak: true, door: door.name, guard }), guard);
  } catch (error) {
    await door.close();
    throw error;
  }
  const release = async (): Promise<void> => {
    await unlink(path).finally(() => door.close());
  };
  return { weak: true, release };
}

/** Creates the lock file with `text`. An existing file is replaced if its owner is gone. */
async function claim(path: string, text: string, guard: string): Promise<void> {
  while (!(await createOwned(path, text))) {
    const found = await readText(path);
    const owner = parseOwner(found);
    // If the caller now holds the guard that the owner held, the owner is gone, whatever has happened to its process id
    // and host name.
    const hasLostGuard = guard !== '' && owner?.more?.guard === guard;
    if (owner !== null && !hasLostGuard) await assertGone(path, owner);
    // Only one starter at a time may remove a stale file. Otherwise a slow starter could remove the file that a faster
    // starter has just created.
    const takeover = `${path}.takeover`;
    await claim(takeover, text, guard);
    try {
      if ((await readIfPresent(path)) === found) await removeStale(path, found);
    } finally {
      await unlink(takeover);
    }
    await removeDoor(path, owner?.more?.door ?? '');
  }
}

/** Uses a hard link, so that the file appears together with its contents. An empty file would look abandoned. */
async function createOwned(path: string, text: string): Promise<boolean> {
  const draft = besides(path, 'new');
  await writeFile(draft, text, { mode: PRIVATE_FILE });
  try {
    await link(draft, path);
    return true;
  } catch (error) {
    if (errno(error) === 'EEXIST') return false;
    throw error;
  } finally {
    await unlink(draft);
  }
}

/**
 * Returns a temporary name beside `path`. The name is random, because servers in two containers can have the same
 * process id.
 */
function besides(path: string, purpose: string): string {
  return `${path}.${purpose}.${randomUUID()}`;
}

/**
 * Moves the file aside and checks its contents again before removing it. A process of an earlier release may have taken
 * the lock meanwhile, and in that case the file is moved back.
 */
async function removeStale(path: string, judged: string): Promise<void> {
  const aside = besides(path, 'stale');
  try {
    await rename(path, aside);
  } catch (error) {
    if (errno(error) === 'ENOENT') return;
    throw error;
  }
  if ((await readText(aside)) === judged) await unlink(aside);
  else await rename(aside, path);
}

async function readText(path: string): Promise<string> {
  return (await readIfPresent(path)) ?? '';
}

async function readIfPresent(path: string): Promise<string | null> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (errno(error) === 'ENOENT') return null;
    throw error;
  }
}
