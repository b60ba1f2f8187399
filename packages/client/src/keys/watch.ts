import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import { linkSignals } from '../util/abort.ts';
import {
  encodeTransaction,
  encodeWatch,
  toRange,
  type Answer,
  type Encoding,
  type KeyChange,
  type KeyRange,
  type WatchRequest,
} from '../wire/index.ts';
import { decodeChangesWith } from '../wire/watch.ts';
import { sleepUnlessAborted, type Backend, type WatchHandle } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { IdleTimer } from './idle-timer.ts';
import { ReadKey, type KeyValue } from './key-value.ts';
import { keysIn, type RangeOptions } from './list.ts';
import { PageQueue } from './page-queue.ts';
import { checkWatch } from './validate.ts';

export interface WatchOptions extends RangeOptions {
  /** A single key, in the place of a range. */
  readonly key?: Bytes | undefined;
  /**
   * The first revision whose changes are wanted; the watch waits for one that the store has not reached. Default: what comes after the
   * watch has begun.
   */
  readonly since?: number | undefined;
  /** Whether events tell what a key was before. */
  readonly previous?: boolean | undefined;
  readonly only?: 'puts' | 'deletes' | undefined;
  /**
   * The watch fails with `unavailable` when no server has served it for so long, in milliseconds; a quiet store is no such silence.
   * Default 30 s; `Infinity` waits for ever.
   */
  readonly maxSilenceMs?: number | undefined;
  /** Ends the watch. */
  readonly signal?: AbortSignal | undefined;
}

/** A change of a key: what it is now. Of one that was deleted, the value is empty and the version 0. */
export interface KeyEvent extends KeyValue {
  readonly type: 'put' | 'delete';
  /** What it was before, if that was asked for. */
  readonly previous: KeyValue | null;
}

/** Changes of one revision, which happened together. */
export interface RevisionEvents {
  readonly revision: number;
  readonly events: readonly KeyEvent[];
}

/** Between attempts where no server answers. */
const RETRY_MS = 200;
/** How often a watch that hears nothing is told how far the store has come. */
const PROGRESS_MS = 10_000;
const MAX_SILENCE_MS = 30_000;
/** A server tells a watch at least so many times within its limit of silence how far the store has come. */
const PROGRESS_PER_LIMIT = 3;
const NO_BYTES = new Uint8Array(0);

/**
 * Changes of keys as they happen, in their order, none left out and none twice, whatever happens to connections and leaders. Fails with
 * `compacted` if the reader is so late that the store has forgotten what comes next; the error's `since` says from where on it can be
 * watched again, after reading the keys anew. It fails likewise when the cluster was restored or replaced, and with `unavailable` when no
 * server serves it for `maxSilenceMs`; a new watch can go on behind its `revision` then.
 */
export class Watch implements AsyncIterable<KeyEvent> {
  readonly #backend: Backend;
  readonly #options: WatchOptions;
  readonly #range: KeyRange;
  readonly #scopeBytes: number;
  /** The first revision that is still to come; settled once the watch has begun. */
  readonly #begun: Promise<number>;
  #next = 0;
  /** Aborted when the cluster whose revisions the watch counts in was replaced. */
  #replaced: AbortSignal;
  /** What is left of the revision before that, for a reader of single events; the last first. */
  #rest: KeyEvent[] = [];

  /** @internal */
  constructor(backend: Backend, encoding: Encoding<Bytes>, options: WatchOptions) {
    checkWatch(options);
    this.#backend = backend;
    this.#options = options;
    this.#replaced = backend.cluster();
    this.#scopeBytes = encoding.scope.length;
    this.#range =
      options.key === undefined
        ? toRange(keysIn(options), encoding)
        : { key: encoding.key(options.key), end: null };
    this.#begun = options.since === undefined ? this.#findNow() : Promise.resolve(options.since);
    // Whoever reads hears of it.
    this.#begun.catch(() => undefined);
  }

  /** Everything up to this revision was delivered. */
  get revision(): number {
    return Math.max(0, this.#next - (this.#rest.length === 0 ? 1 : 2));
  }

  /** Resolves when the watch has begun: whatever is changed afterwards will be told. */
  async ready(): Promise<this> {
    await this.#begun;
    return this;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<KeyEvent, void, undefined> {
    for await (const { events } of this.revisions()) {
      this.#rest = [...events].reverse();
      while (this.#rest.length > 0) yield this.#rest.pop() as KeyEvent;
    }
  }

  /** The same, with changes that happened together in one piece. */
  async *revisions(): AsyncGenerator<RevisionEvents, void, undefined> {
    this.#next = Math.max(this.#next, await this.#begun);
    if (this.#rest.length > 0) yield { revision: this.#next - 1, events: this.#rest.splice(0).reverse() };
    while (!this.#isOver) {
      if (this.#replaced.aborted) throw historyReplaced(this.#replaced.reason as SeaworthyError);
      const pages = new PageQueue();
      const handle = this.#open(pages);
      try {
        for (let page = await pages.next(); page !== null; page = await pages.next()) yield* this.#read(page);
      } catch (error) {
        if (!this.#isOver && !this.#replaced.aborted) throw error;
        if (this.#backend.end.aborted) throw error;
      } finally {
        handle.stop();
      }
    }
    if (this.#backend.end.aborted)
      throw new SeaworthyError('closed', 'the client was closed during the watch');
  }

  get #isOver(): boolean {
    return this.#backend.end.aborted || this.#options.signal?.aborted === true;
  }

  #open(pages: PageQueue): WatchHandle {
    const { previous = false, only = 'all', maxSilenceMs = MAX_SILENCE_MS } = this.#options;
    const request: WatchRequest = {
      range: this.#range,
      since: this.#next,
      waitMs: Math.min(PROGRESS_MS, Math.ceil(maxSilenceMs / PROGRESS_PER_LIMIT)),
      previous,
      only,
      stays: true,
    };
    const { signal, unlink } = linkSignals(this.#options.signal, this.#replaced);
    const silence = new IdleTimer(this.#backend.clock, maxSilenceMs, () => {
      pages.end(notServed(maxSilenceMs));
      handle.stop();
    });
    const onPage = (answer: Answer): void => {
      silence.reset();
      // Who reads slowly is to have little in memory, and reads on from the history of the store.
      if (!pages.add(answer)) handle.stop();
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

  *#read({ revision, result = NO_BYTES }: Answer): Generator<RevisionEvents, void, undefined> {
    const changes = decodeChangesWith(result, (reader) => new ReadKey(reader, this.#scopeBytes, revision));
    for (const [changed, events] of byRevision(changes.map(toEvent))) {
      this.#next = changed + 1;
      yield { revision: changed, events };
    }
    this.#next = revision + 1;
  }

  async #findNow(): Promise<number> {
    const { clock } = this.#backend;
    const { maxSilenceMs = MAX_SILENCE_MS, signal } = this.#options;
    const givesUpAt = clock.monotonicNow() + maxSilenceMs;
    for (;;) {
      try {
        const leftMs = Math.max(1, Math.ceil(givesUpAt - clock.monotonicNow()));
        const timeoutMs = Math.min(this.#backend.timeoutMs, leftMs);
        const { revision } = await this.#backend.query(encodeTransaction(NOTHING), { signal, timeoutMs });
        this.#replaced = this.#backend.cluster();
        return revision + 1;
      } catch (error) {
        if (!this.#isOver && clock.monotonicNow() >= givesUpAt)
          throw isSeaworthyError(error) && error.code === 'timeout' ? notServed(maxSilenceMs, error) : error;
        if (!(await this.#waitToRetry(error))) throw error;
        // It ends before it has begun, and tells nothing.
        if (this.#isOver) return 0;
      }
    }
  }

  /** Nobody may be there for a while; a watch waits until somebody is. */
  async #waitToRetry(error: unknown): Promise<boolean> {
    if (this.#isOver) return !this.#backend.end.aborted;
    if (!isSeaworthyError(error) || !error.retryable) return false;
    await sleepUnlessAborted(this.#backend.clock, RETRY_MS, this.#options.signal, this.#backend.end);
    return true;
  }
}

function notServed(limitMs: number, cause?: SeaworthyError): SeaworthyError {
  return new SeaworthyError('unavailable', `no server has served the watch for ${limitMs} ms`, { cause });
}

/** To a reader it is the same as history that was forgotten: it reads the keys again. */
function historyReplaced(cause: SeaworthyError): SeaworthyError {
  return new SeaworthyError('compacted', `${cause.message}; read the keys again`, {
    cause,
    since: cause.since ?? 1,
  });
}

const NOTHING = { if: [], then: [], else: [] } as const;

function toEvent({ item, previous }: KeyChange<ReadKey>): KeyEvent {
  item.revision = item.modRevision;
  if (previous !== null) previous.revision = item.modRevision;
  return Object.assign(item, { type: item.version === 0 ? 'delete' : 'put', previous } as const);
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
