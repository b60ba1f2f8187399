import { decodeChangesLazily, encodeWatch, type KeyChange, type WatchRequest } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import { Semaphore } from '../../admission/semaphore.ts';
import type { KvService } from '../../service/kv-service.ts';
import { NO_MEMORY_FOR_WATCH } from '../../service/refusals.ts';
import { WatchCursor } from '../../service/watch/history-holds.ts';
import { ApiError } from './api-error.ts';
import { only, query, type Execute } from './store-calls.ts';

/** A long poll returns an empty page after this long without a change. */
const WAIT_MS = 15_000;
const NO_CHANGES: Uint8Array = new Uint8Array(0);

/** The maximum number of concurrent watches, across all clients that do not use the native protocol. */
export const MAX_WATCHERS = 5_000;

export function watchSlots(count: number = MAX_WATCHERS): Semaphore {
  return Semaphore.of(() => count);
}

/**
 * Takes a slot for `feed`. Returns the function that releases the slot and closes the feed. Throws {@link ApiError} if
 * no slot is free.
 */
export function admitWatch(limiter: Semaphore, { memoryGuard }: KvService, feed: WatchFeed): () => void {
  const release = memoryGuard.reserveWatchKeys(feed.keyBytes);
  if (release === null) throw new ApiError('busy', NO_MEMORY_FOR_WATCH);
  const leave = memoryGuard.admitsAnother('feed', limiter.taken) ? limiter.enter() : null;
  if (leave === null) {
    release();
    throw new ApiError('busy', `too many watches are open on this server: ${limiter.taken}`);
  }
  return () => {
    feed.close();
    leave();
    release();
  };
}

/**
 * All changes from revision `since` up to and including revision `through`. They are valid until the feed is read
 * again.
 */
export interface FeedPage {
  readonly since: number;
  readonly through: number;
  readonly isEmpty: boolean;
  /** They are decoded one at a time, because a page of short keys would otherwise take twenty times its bytes. */
  readonly changes: Iterable<KeyChange>;
}

/**
 * A pull-based watch on a range. It long-polls the store only when its consumer reads, so nothing is buffered
 * for a slow client.
 */
export class WatchFeed {
  readonly #execute: Execute;
  readonly #request: Pick<WatchRequest, 'range' | 'previous' | 'only'>;
  /** The next revision to deliver. If undefined, {@link begin} starts after the current revision. */
  #since: number | undefined;
  /** The encoded changes of the latest page. */
  #page = { bytes: NO_CHANGES };
  readonly #cursor = new WatchCursor();

  constructor(execute: Execute, request: Pick<WatchRequest, 'range' | 'previous' | 'only'>, since?: number) {
    this.#execute = execute;
    const { key, end } = request.range;
    this.#request = { ...request, range: { key: owned(key), end: end === null ? null : owned(end) } };
    this.#since = since;
  }

  get keyBytes(): number {
    const { key, end } = this.#request.range;
    return key.length + (end?.length ?? 0);
  }

  /**
   * Returns the changes that are already available. Rejects with an {@link ApiError} if the watch cannot
   * start at its revision.
   */
  async begin(): Promise<FeedPage> {
    let { revision } = await query(this.#execute, only(), this.#since !== undefined);
    const since = (this.#since ??= revision + 1);
    // This node may lag: check with a linearizable read before refusing.
    if (since > revision + 1) ({ revision } = await query(this.#execute, only()));
    if (since > revision + 1)
      throw new ApiError(
        'future_revision',
        `revision ${since} is in the future; the store is at ${revision}`,
      );
    return await this.read(0);
  }

  /** Waits for changes for up to `waitMs`. Rejects with an {@link ApiError} if the watch cannot continue. */
  async read(waitMs: number = WAIT_MS): Promise<FeedPage> {
    // Release the last page. Otherwise the consumer's variables would keep it alive until the next page arrives.
    this.#page.bytes = NO_CHANGES;
    const since = this.#since ?? 0;
    const body = owned(encodeWatch({ ...this.#request, since, waitMs }));
    const answer = await this.#execute({ op: 'watch', body }, this.#cursor).catch((error: unknown) => {
      this.close();
      throw error;
    });
    this.#since = answer.revision + 1;
    const page = (this.#page = { bytes: answer.result ?? NO_CHANGES });
    const changes = { [Symbol.iterator]: () => decodeChangesLazily(page.bytes) };
    return { since, through: answer.revision, isEmpty: page.bytes.length === 0, changes };
  }

  /** Makes reads return at once, and lets the store free the compacted changes that the feed has not read. */
  close(): void {
    this.#cursor.close();
  }
}
