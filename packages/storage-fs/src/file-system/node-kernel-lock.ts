import { spawn } from 'node:child_process';
import { constants, open, type FileHandle } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

import { errno, isOutOfDescriptors } from '../errors.ts';
import { PRIVATE_FILE } from './node-modes.ts';

type Refusal = 'held' | 'unsupported';

/** Programs that call flock(2) on their descriptor 3, and exit with 1 if the lock is held. */
const FLOCK = ['flock', '-n', '-x', '3'];
const PERL = ['perl', '-e', 'open(F, "+<&=3") or exit 2; exit(flock(F, 6) ? 0 : $!{EWOULDBLOCK} ? 1 : 2)'];

/**
 * Node.js has no names for these flags, but passes them on to the system. `O_EXLOCK` takes a flock(2) lock, and
 * `UV_FS_O_EXLOCK` denies all sharing of the file.
 */
const O_EXLOCK = 0x20;
const UV_FS_O_EXLOCK = 0x1000_0000;
const BSD_PLATFORMS = ['darwin', 'freebsd', 'netbsd', 'openbsd'];

/**
 * On Windows, a virus scanner that is reading the file briefly looks like a holder of the lock, so a refusal is
 * retried.
 */
const BUSY_RETRIES = 10;
const BUSY_MS = 50;

/**
 * Takes the lock by running a helper program. The lock belongs to the open file, so a program that inherits the
 * descriptor can take the lock and exit, and the lock stays held.
 */
export function flock(
  fd: number,
  [program = '', ...args]: readonly string[] = FLOCK,
): Promise<'taken' | Refusal> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'ignore', fd] });
    child.once('error', (error) => {
      // A temporary shortage does not show that the program is unavailable.
      if (isOutOfDescriptors(error) || errno(error) === 'EAGAIN') reject(error);
      else resolve('unsupported');
    });
    child.once('exit', (status) => {
      if (status === 0) resolve('taken');
      else resolve(status === 1 ? 'held' : 'unsupported');
    });
  });
}

/** Opens a file with a lock that the kernel releases when the file is closed. For systems other than Linux. */
export async function openLocked(path: string): Promise<FileHandle | Refusal> {
  if (process.platform === 'win32') return await openUnshared(path);
  if (BSD_PLATFORMS.includes(process.platform)) {
    const opened = await openVerified(() => tryOpen(path, O_EXLOCK | constants.O_NONBLOCK));
    if (opened !== 'unsupported') return opened;
  }
  return await openVerified(() => openWithPerl(path));
}

async function openUnshared(path: string): Promise<FileHandle | Refusal> {
  for (let retry = 0; ; retry++) {
    const opened = await openVerified(() => tryOpen(path, UV_FS_O_EXLOCK));
    if (opened !== 'held' || retry === BUSY_RETRIES) return opened;
    await delay(BUSY_MS);
  }
}

/** A file system or a runtime may silently ignore a lock, so the lock counts only if a second attempt is refused. */
async function openVerified(attempt: () => Promise<FileHandle | Refusal>): Promise<FileHandle | Refusal> {
  const first = await attempt();
  if (typeof first === 'string') return first;
  let second: FileHandle | Refusal | undefined;
  try {
    second = await attempt();
    if (typeof second !== 'string') await second.close();
    return second === 'held' ? first : 'unsupported';
  } finally {
    if (second !== 'held') await first.close();
  }
}

async function tryOpen(path: string, flags: number): Promise<FileHandle | Refusal> {
  try {
    return await open(path, constants.O_RDWR | constants.O_CREAT | flags, PRIVATE_FILE);
  } catch (error) {
    if (errno(error) === 'EAGAIN' || errno(error) === 'EBUSY') return 'held';
    if (isOutOfDescriptors(error)) throw error;
    return 'unsupported';
  }
}

async function openWithPerl(path: string): Promise<FileHandle | Refusal> {
  const handle = await open(path, 'a+', PRIVATE_FILE);
  let outcome: 'taken' | Refusal | undefined;
  try {
    outcome = await flock(handle.fd, PERL);
    return outcome === 'taken' ? handle : outcome;
  } finally {
    if (outcome !== 'taken') await handle.close();
  }
}
