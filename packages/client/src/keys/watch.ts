import { invalidArgument, forCaller, formatMs, isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { Interception } from './interception.ts';
import { CALL_RULES, checkCallOptions, type CallOptions } from '../options.ts';
import { FLAG, oneOf, optionsCheck } from '../system/check-options.ts';
import { sleepUnlessAborted } from '../system/timeouts.ts';
import { linkSignals, onAbort } from '../util/abort.ts';
import { interruptible } from '../util/interruptible.ts';
import {
  encodeWatch,
  toRange,
  type Answer,
  type Encoding,
  type KeyRange,
  type WatchRequest,
} from '../wire/index.ts';
import { ItemInPlace } from '../wire/outcome.ts';
import { decodeChangesWith } from '../wire/watch.ts';
import type { Backend, WatchHandle } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { IdleTimer } from './idle-timer.ts';
import { toKeyEvent, type KeyValue } from './key-value.ts';
import { keysIn, type RangeOptions } from './list.ts';
import { PageQueue, type Page } from './page-queue.ts';
import { asItem } from './plain-item.ts';
import { readRange, readRevision } from './read-range.ts';
import { BYTES, checkBounds, orInfinity, RANGE_RULES, SILENCE, WHOLE } from './validate.ts';
import { waitWithin } from './wait-within.ts';

export interface WatchOptions extends RangeOptions {
  /** A single key, instead of a range. */
  readonly key?: Bytes | undefined;
  /**
   * The first revision whose changes are wanted. If the store has not reached that revision yet, the watch waits for
   * it. By default, or with 0, the watch starts at the first revision after it has begun.
   */
  readonly since?: number | undefined;
  /**
   * Whether the watch first delivers the existing keys, as puts that are marked `initial`. Cannot be combined with
   * `since`.
   */
  readonly initial?: boolean | undefined;
  /** Whether events include the key's previous state. */
  readonly previous?: boolean | undefined;
  readonly only?: 'puts' | 'deletes' | undefined;
  /**
   * The watch fails with `unavailable` when no server has served it for this many milliseconds; a
   * store without changes does not count as silence. Default 30 s; `Infinity` waits forever.
   */
  readonly maxSilenceMs?: number | undefined;
  /**
   * The default timeout of `ready` and `synced`. It also applies to each request that is made before the watch begins.
   */
  readonly timeoutMs?: number | undefined;
  /** Ends the watch. */
  readonly signal?: AbortSignal | undefined;
}

const checkWatchOptions = optionsCheck<WatchOptions>({
  ...RANGE_RULES,
  ...CALL_RULES,
  key: BYTES,
  since: WHOLE,
  maxSilenceMs: orInfinity(SILENCE),
  initial: FLAG,
  previous: FLAG,
  only: oneOf('puts', 'deletes'),
});

function checkWatch(options: WatchOptions): void {
  checkWatchOptions('watch', options);
  checkBounds('a watch', options);
  if (options.initial === true && options.since !== undefined)
    throw invalidArgument(
      'a watch takes either initial, to begin with the current keys, or since, to begin at a revision',
    );
}

/** A key's state after a change. For a deletion, the value is empty and the version 0. */
export interface KeyEvent extends KeyValue {
  readonly type: 'put' | 'delete';
  /** The key's previous state, if requested. */
  readonly previous: KeyValue | null;
  /** Set if this event is not a change, but the state of a key when the watch began. */
  readonly initial?: true;
}

/** Changes of one revision, which happened together. */
export interface RevisionEvents {
  readonly revision: number;
  readonly events: readonly KeyEvent[];
  /** Set on the first group of a watch with `initial`. That group contains all keys at `revision`, and may be empty. */
  readonly initial?: true;
}

/** The wait between attempts while no server answers. */
const RETRY_MS = 200;
/** The interval of progress notifications on a watch without changes. */
const PROGRESS_MS = 10_000;
const MAX_SILENCE_MS = 30_000;
/** The minimum number of progress notifications within `maxSilenceMs`. */
const PROGRESS_PER_LIMIT = 3;
/** A server drops the compacted changes of a paused watch whose reader seems to have taken nothing for a minute. */
const RENEW_PAUSE_MS = 1_000;
const NO_BYTES = new Uint8Array(0);

/**
 * A resumable stream of key changes: in order, without gaps or duplicates, across reconnects and leader changes.
 *
 * Fails with `compacted` if the reader falls behind the store's history. The reader should then read the keys again;
 * the error's `since` is the first revision that can be watched. The watch fails in the same way when the cluster was
 * restored or replaced. It fails with `unavailable` when no server serves it for `maxSilenceMs`; a new watch can then
 * resume after this watch's `revision`.
 */
export class Watch implements AsyncIterable<KeyEvent> {
  readonly #backend: Backend;
  readonly #options: WatchOptions;
  readonly #range: KeyRange;
  readonly #scopeBytes: number;
  /** Resolves to the first revision to deliver, once the watch has begun. */
  readonly #begun: Promise<number>;
  #next = 0;
  /** Aborted when the cluster that the watch's revisions belong to has been replaced. */
  #replaced: AbortSignal;
  /**
   * The undelivered events of the current revision, in reverse order, for a reader of single
   * events.
   */
  #rest: KeyEvent[] = [];
  /** The initial keys of a watch with `initial`, held from when they are read until they are handed to the reader. */
  #initial: KeyEvent[] | undefined;
  /** Resolves when the reader has consumed the initial keys. Rejects if the watch fails or ends before that. */
  readonly #synced: Promise<void>;
  #onSynced: () => void = () => undefined;
  #isSynced = false;
  /** Whether a server has accepted the watch. */
  #isAccepted = false;
  readonly #isIntercepted: boolean;
  #renewedAt = -Infinity;
  readonly #progressMs: number | undefined;

  /** @internal With `progressMs`, `revisions` also yields an empty group at that interval, to report progress. */
  constructor(
    backend: Backend,
    encoding: Encoding<Bytes>,
    options: WatchOptions,
    progressMs?: number,
    interception?: Interception,
  ) {
    checkWatch(options);
    this.#progressMs = progressMs;
    this.#backend = backend;
    this.#options = options;
    this.#isIntercepted = interception !== undefined;
    this.#replaced = backend.cluster();
    this.#scopeBytes = encoding.scope.length;
    this.#range =
      options.key === undefined
        ? toRange(keysIn(options), encoding)
        : { key: encoding.key(options.key), end: null };
    const { since = 0 } = options;
    // A server would interpret 0 as the moment at which the request arrives, which is later than `ready`.
    const begin = (): Promise<number> => (since === 0 ? this.#findNow() : Promise.resolve(since));
    this.#begun =
      interception?.run('watch', [this.#range.key], options, begin).catch((error: unknown) => {
        // A watch that is aborted before it has begun delivers nothing.
        if (this.#isAborted) return 0;
        throw error;
      }) ?? begin();
    this.#synced = new Promise((resolve, reject) => {
      this.#onSynced = resolve;
      this.#begun.then(() => options.initial === true || resolve(), reject);
    });
    // The reader gets this error; it must not count as unhandled before then.
    this.#synced.catch(() => undefined);
  }

  /** Everything up to this revision was delivered. */
  get revision(): number {
    if (this.#initial !== undefined || this.#rest[0]?.initial === true) return 0;
    return Math.max(0, this.#next - (this.#rest.length === 0 ? 1 : 2));
  }

  /**
   * Resolves when the watch has begun: every later change will be delivered. Rejects with `unavailable` after the
   * client's timeout, or after `maxSilenceMs` if that was given. Rejects too if the server refuses the watch.
   */
  async ready(options: CallOptions = {}): Promise<this> {
    await this.#wait(
      'ready',
      () => Promise.all([this.#begun, this.#confirm()]),
      options,
      (timeoutMs) => notServed(timeoutMs),
    );
    return this;
  }

  /**
   * Resolves when the loop over a watch with `initial` has handled the last initial key, if any. Await it concurrently
   * with that loop, never inside the loop.
   */
  async synced(options: CallOptions = {}): Promise<this> {
    const tooLate = (timeoutMs: number): SeaworthyError =>
      new SeaworthyError(
        'timeout',
        `the initial keys of the watch were not read within ${formatMs(timeoutMs)}`,
      );
    const { signal, unlink } = linkSignals(options.signal, this.#options.signal, this.#backend.end);
    try {
      if (!this.#isSynced) await this.#wait('synced', () => this.#synced, { ...options, signal }, tooLate);
    } catch (error) {
      this.#backend.end.throwIfAborted();
      throw error;
    } finally {
      unlink();
    }
    return this;
  }

  #wait(
    method: string,
    begin: () => Promise<unknown>,
    options: CallOptions,
    tooLate: (timeoutMs: number) => SeaworthyError,
  ): Promise<unknown> {
    checkCallOptions(`watch.${method}`, options);
    // If `maxSilenceMs` is set, no default timeout is needed, because starting the watch fails after that time anyway.
    const { maxSilenceMs, timeoutMs: own = maxSilenceMs === undefined ? undefined : Infinity } =
      this.#options;
    const { timeoutMs = own, signal } = options;
    const promise = begin();
    // The wait may fail before it observes the promise.
    promise.catch(() => undefined);
    return waitWithin(this.#backend, promise, { timeoutMs, signal }, tooLate);
  }

  /**
   * Asks a server whether it accepts the watch. The watch itself cannot tell, because it is opened only by its reader,
   * and is silent until something changes.
   */
  async #confirm(): Promise<void> {
    // Nothing may be sent before the client's interceptors have allowed the watch.
    if (this.#isIntercepted) await this.#begun;
    if (this.#isAccepted || this.#isAborted) return;
    const { previous = false, only = 'all', maxSilenceMs = MAX_SILENCE_MS, signal } = this.#options;
    const since = this.#options.since ?? 0;
    const body = encodeWatch({ range: this.#range, since, waitMs: 0, previous, only });
    try {
      await this.#backend.tryWatch(body, { timeoutMs: maxSilenceMs, signal });
      this.#isAccepted = true;
    } catch (error) {
      if (this.#isAborted) return;
      throw isSeaworthyError(error) && error.code === 'timeout' ? notServed(maxSilenceMs, error) : error;
    }
  }

  [Symbol.asyncIterator](): AsyncGenerator<KeyEvent, void, undefined> {
    return interruptible((left) => this.#events(left));
  }

  /** Iterates over the changes grouped by revision. */
  revisions(): AsyncGenerator<RevisionEvents, void, undefined> {
    return interruptible((left) => this.#revisions(left));
  }

  async *#events(left: AbortSignal): AsyncGenerator<KeyEvent, void, undefined> {
    for await (const { events } of this.#revisions(left)) {
      this.#rest = [...events].reverse();
      while (this.#rest.length > 0) {
        if (this.#isAborted) return;
        yield this.#rest.pop() as KeyEvent;
      }
    }
  }

  /** Aborting `left` ends only this iteration. The next iteration continues where this one stopped. */
  async *#revisions(left: AbortSignal): AsyncGenerator<RevisionEvents, void, undefined> {
    const first = await Promise.race([
      this.#begun,
      new Promise<null>((end) => onAbort(left, () => end(null))),
    ]);
    if (first === null) return;
    this.#next = Math.max(this.#next, first);
    const events = this.#initial ?? this.#rest.splice(0).reverse();
    const isInitial = this.#initial !== undefined || events[0]?.initial === true;
    this.#initial = undefined;
    try {
      if (isInitial) yield { revision: this.#next - 1, events, initial: true };
      else if (events.length > 0) yield { revision: this.#next - 1, events };
    } finally {
      // A reader of single events may have left its loop before the last initial key.
      if (isInitial && this.#rest.length === 0) {
        this.#isSynced = true;
        this.#onSynced();
      }
    }
    while (!this.#isOver && !left.aborted) {
      if (this.#replaced.aborted) throw historyReplaced(this.#replaced.reason as SeaworthyError);
      const pages = new PageQueue();
      const handle = this.#open(pages);
      const ignoreLeaving = onAbort(left, () => pages.end());
      try {
        for (let page = await pages.next(); page !== null && !this.#isAborted; page = await pages.next()) {
          this.#noteProgress(pages, handle);
          yield* this.#read(page);
        }
      } catch (error) {
        if (!this.#isOver && !this.#replaced.aborted) throw forCaller(error);
        if (this.#backend.end.aborted) throw forCaller(error);
      } finally {
        ignoreLeaving();
        handle.stop();
      }
    }
    if (this.#backend.end.aborted)
      throw new SeaworthyError('closed', 'the client was closed during the watch');
  }

  /** Resumes a paused watch once the reader has worked off enough pages, and until then renews the pause. */
  #noteProgress(pages: PageQueue, handle: WatchHandle): void {
    if (handle.isPaused !== true) return;
    if (pages.isHalfEmpty) return handle.setPaused?.(false);
    const now = this.#backend.clock.monotonicNow();
    if (now < this.#renewedAt + RENEW_PAUSE_MS) return;
    this.#renewedAt = now;
    handle.renewPause?.();
  }

  get #isAborted(): boolean {
    return this.#options.signal?.aborted === true;
  }

  get #isOver(): boolean {
    return this.#backend.end.aborted || this.#isAborted;
  }

  #open(pages: PageQueue): WatchHandle {
    const { previous = false, only = 'all', maxSilenceMs = MAX_SILENCE_MS } = this.#options;
    const request: WatchRequest = {
      range: this.#range,
      since: this.#next,
      waitMs: Math.min(
        this.#progressMs ?? PROGRESS_MS,
        PROGRESS_MS,
        Math.ceil(maxSilenceMs / PROGRESS_PER_LIMIT),
      ),
      previous,
      only,
      stays: true,
    };
    const { signal, unlink } = linkSignals(this.#options.signal, this.#replaced);
    const isBusy = (): boolean => handle.isTransferring === true || handle.isPaused === true;
    const silence = new IdleTimer(this.#backend.clock, maxSilenceMs, isBusy, () => {
      pages.end(notServed(maxSilenceMs));
      handle.stop();
    });
    const onPage = (answer: Answer): void => {
      silence.reset();
      this.#isAccepted = true;
      if (pages.add(answer)) return;
      // Backpressure: a slow reader's watch is paused to bound memory. It stays open, so that the server keeps the
      // changes that a compaction would drop. A watch that is stopped instead later resumes from the store's history.
      if (pages.overflows || handle.setPaused === undefined) handle.stop();
      else handle.setPaused(true);
    };
    const end = (error?: Error): void => {
      silence.stop();
      unlink();
      pages.end(error);
    };
    let handle: WatchHandle;
    try {
      handle = this.#backend.watch(encodeWatch(request), this.#next, onPage, { signal });
    } catch (error) {
      end();
      throw error;
    }
    handle.promise.then(() => end(), end);
    return handle;
  }

  *#read({ revision, result = NO_BYTES }: Page): Generator<RevisionEvents, void, undefined> {
    const changes = decodeChangesWith(result, (reader) => new ItemInPlace(reader, this.#scopeBytes));
    for (const [changed, events] of byRevision(changes.map(toKeyEvent))) {
      if (this.#isAborted) return;
      this.#next = changed + 1;
      yield { revision: changed, events };
    }
    const hasProgressed = this.#next <= revision;
    this.#next = revision + 1;
    if (this.#progressMs !== undefined && (hasProgressed || changes.length === 0))
      yield { revision, events: [] };
  }

  async #findNow(): Promise<number> {
    const { clock } = this.#backend;
    const { maxSilenceMs = MAX_SILENCE_MS, signal } = this.#options;
    const givesUpAt = clock.monotonicNow() + maxSilenceMs;
    for (;;) {
      try {
        const leftMs = Math.max(1, Math.ceil(givesUpAt - clock.monotonicNow()));
        const { timeoutMs: own } = this.#options;
        const timeoutMs = leftMs < (own ?? this.#backend.timeoutMs) ? leftMs : own;
        return (await this.#readStart({ signal, timeoutMs })) + 1;
      } catch (error) {
        if (!this.#isOver && clock.monotonicNow() >= givesUpAt)
          throw isSeaworthyError(error) && error.code === 'timeout' ? notServed(maxSilenceMs, error) : error;
        if (!(await this.#waitToRetry(error))) throw error;
        // Aborted before it began: the watch delivers nothing.
        if (this.#isOver) return 0;
      }
    }
  }

  /** Resolves with the revision after which the changes begin. */
  async #readStart(options: CallOptions): Promise<number> {
    if (this.#options.initial !== true) {
      const revision = await readRevision(this.#backend, options);
      this.#replaced = this.#backend.cluster();
      return revision;
    }
    const { revision, items, cluster } = await readRange(
      this.#backend,
      this.#range,
      this.#scopeBytes,
      options,
    );
    this.#replaced = cluster;
    this.#initial = items.map((item) =>
      asItem({ type: 'put', initial: true, ...item, previous: null } as const),
    );
    return revision;
  }

  /**
   * Waits before a retry, because the cluster may be down for a while. Returns false if the error
   * is final.
   */
  async #waitToRetry(error: unknown): Promise<boolean> {
    if (this.#isOver) return !this.#backend.end.aborted;
    if (!isSeaworthyError(error) || !error.retryable) return false;
    await sleepUnlessAborted(this.#backend.clock, RETRY_MS, this.#options.signal, this.#backend.end);
    return true;
  }
}

function notServed(limitMs: number, cause?: SeaworthyError): SeaworthyError {
  return new SeaworthyError('unavailable', `no server has served the watch for ${formatMs(limitMs)}`, {
    cause,
  });
}

/**
 * A replaced cluster is reported as `compacted`, because the reader must react in the same way: by reading the keys
 * again.
 */
function historyReplaced(cause: SeaworthyError): SeaworthyError {
  return new SeaworthyError('compacted', `${cause.message}; read the keys again`, {
    cause,
    since: cause.since ?? 1,
  });
}

/** Events come in the order of their revisions. */
function byRevision(events: readonly KeyEvent[]): Map<number, KeyEvent[]> {
  const revisions = new Map<number, KeyEvent[]>();
  for (const event of events) {
    const known = revisions.get(event.modRevision);
    if (known === undefined) revisions.set(event.modRevision, [event]);
    else known.push(event);
  }
  return revisions;
}
