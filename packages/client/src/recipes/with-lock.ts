import { invalidArgument, isSeaworthyError, SeaworthyError } from '../errors.ts';
import { withGrace } from '../keys/grace.ts';
import { describeQueue, type LockQueue } from '../keys/lock-queue.ts';
import { Lock, type LockOptions } from '../keys/lock.ts';
import { linkSignals } from '../util/abort.ts';

/**
 * The argument of a function that runs under a lock or a permit. Its `signal` is also aborted when the caller's signal
 * is.
 */
export type HeldLock = Pick<Lock, 'key' | 'token' | 'held' | 'signal'>;

/**
 * Runs `run` while holding the lock, and releases the lock whether `run` returns or throws. Succeeds only if the lock
 * was held throughout.
 */
export async function withLock<Result>(
  queue: LockQueue,
  run: (lock: HeldLock) => Promise<Result> | Result,
  options: LockOptions,
): Promise<Result> {
  if (typeof run !== 'function')
    throw invalidArgument(`expected a function to run under ${describeQueue(queue)}; options come after it`);
  const lock = await Lock.acquire(queue, options);
  const { signal, unlink } = linkSignals(lock.signal, options.signal);
  try {
    const result = await run({ key: lock.key, token: lock.token, held: lock.held, signal });
    await withGrace(queue.backend, options.signal, (over) => checkHeld(queue, lock, over));
    return result;
  } finally {
    unlink();
    await withGrace(queue.backend, options.signal, (over) => lock.release({ signal: over }));
  }
}

/**
 * Asks the cluster whether the lock is still held. The lock's signal may be late: a function that blocks the event loop
 * ends before any timer has run. The wait needs no timeout, because it ends when the lease does.
 */
async function checkHeld(queue: LockQueue, lock: Lock, signal: AbortSignal): Promise<void> {
  try {
    await Lock.confirm(lock, { timeoutMs: Infinity, signal });
  } catch (error) {
    if (!isSeaworthyError(error)) throw error;
    const message = `the function has ended, but ${describeQueue(queue)} was lost meanwhile, or may have been`;
    throw new SeaworthyError(error.code === 'aborted' ? 'aborted' : 'lease_not_found', message, {
      cause: lock.signal.reason ?? error,
      outcome: 'unknown',
    });
  }
}
