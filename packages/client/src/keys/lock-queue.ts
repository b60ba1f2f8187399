/*
 * The FIFO queue of locks, elections and semaphores, as in etcd: a key `name/LEASE` for each holder and waiter, in the
 * order of their creation.
 */
import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import type { Encoding } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import { list, type ListOptions } from './list.ts';
import { isInQueue } from './lock-key.ts';
import { Watch, type KeyEvent, type WatchOptions } from './watch.ts';

/** A queue, and the rule by which its waiters become holders. */
export interface LockQueue {
  readonly backend: Backend;
  readonly encoding: Encoding<Bytes>;
  readonly name: string;
  /**
   * For a queue with several holders: whether a waiter behind `ahead`, the oldest first, is a holder,
   * or why it cannot become one. Default: the oldest key is the only holder.
   */
  readonly admits?: (ahead: readonly KeyValue[]) => boolean | SeaworthyError;
}

/** Names a queue in messages. */
export function describeQueue({ name, admits }: LockQueue): string {
  return `the ${admits === undefined ? 'lock' : 'semaphore'} ${name}`;
}

/** The holders and waiters, the oldest first. Skips other keys with the prefix, such as those of a lock `name/x`. */
async function entriesOf(
  { backend, encoding, name }: LockQueue,
  { timeoutMs, signal, keysOnly }: ListOptions,
): Promise<KeyValue[]> {
  const prefix = `${name}/`;
  const entries: KeyValue[] = [];
  for await (const each of list(backend, encoding, { prefix, timeoutMs, signal, keysOnly }))
    if (isInQueue(each.key.slice(prefix.length), each.lease)) entries.push(each);
  return entries.sort((a, b) => a.createRevision - b.createRevision);
}

function readEntries(queue: LockQueue, options: CallOptions): Promise<KeyValue[]> {
  return entriesOf(queue, { ...options, keysOnly: queue.admits === undefined });
}

function isAdmitted(queue: LockQueue, ahead: readonly KeyValue[]): boolean {
  const verdict = queue.admits?.(ahead) ?? ahead.length === 0;
  if (typeof verdict !== 'boolean') throw verdict;
  return verdict;
}

/** Whether a client that joined the queue now would be a holder at once. */
export async function hasRoom(queue: LockQueue, options: CallOptions): Promise<boolean> {
  return isAdmitted(queue, await readEntries(queue, options));
}

/**
 * Whether the key that was created at revision `own` is a holder. With `waits`, resolves only when
 * it is.
 */
export async function becomesHolder(
  queue: LockQueue,
  own: number,
  { waits, signal }: { readonly waits: boolean; readonly signal: AbortSignal },
): Promise<boolean> {
  for (;;) {
    const entries = await readEntries(queue, { signal });
    const entry = entries.find((each) => each.createRevision === own);
    // This waiter's lease may have expired, and other waiters may be ahead of it now.
    if (entry === undefined)
      throw new SeaworthyError(
        'lease_not_found',
        `the lease ended, or its key was deleted, before ${describeQueue(queue)} was free`,
      );
    const ahead = entries.filter((each) => each.createRevision < own);
    if (isAdmitted(queue, ahead)) return true;
    if (!waits) return false;
    await untilAdvanced(queue, ahead, entry.revision, signal);
    if (signal.aborted)
      throw new SeaworthyError('aborted', `the wait for ${describeQueue(queue)} was aborted`, {
        cause: signal.reason,
      });
  }
}

/**
 * Resolves when the wait behind `ahead` may be over. To avoid a thundering herd, a lock's waiter
 * watches only its predecessor, and a semaphore's waiter counts departures without reading the queue.
 */
async function untilAdvanced(
  { backend, encoding, name, admits }: LockQueue,
  ahead: readonly KeyValue[],
  revision: number,
  signal: AbortSignal,
): Promise<void> {
  const since = revision + 1;
  if (admits === undefined)
    return await untilChanged(backend, encoding, { key: ahead.at(-1)?.keyBytes, since, signal });
  let left = ahead;
  await untilChanged(backend, encoding, { prefix: `${name}/`, since, signal }, ({ key }) => {
    left = left.filter((each) => each.key !== key);
    return admits(left) !== false;
  });
}

/** Resolves at the first change that `matters`, when one may have been missed, or when the signal is aborted. */
export async function untilChanged(
  backend: Backend,
  encoding: Encoding<Bytes>,
  options: WatchOptions,
  matters: (event: KeyEvent) => boolean = () => true,
): Promise<void> {
  const watch = new Watch(backend, encoding, { ...options, maxSilenceMs: Infinity });
  try {
    for await (const event of watch) if (matters(event)) return;
  } catch (error) {
    // The history was compacted, so the caller reads the keys again.
    if (!isSeaworthyError(error) || error.code !== 'compacted') throw error;
  }
}

/** The key and value of a lock's holder or an election's winner; null if there is none. */
export async function holderOf(
  queue: LockQueue,
  { timeoutMs, signal }: CallOptions,
): Promise<KeyValue | null> {
  return (await entriesOf(queue, { timeoutMs, signal }))[0] ?? null;
}
