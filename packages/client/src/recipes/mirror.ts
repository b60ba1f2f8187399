import {
  forCaller,
  formatMs,
  invalidArgument,
  isSeaworthyError,
  messageOf,
  SeaworthyError,
} from '../errors.ts';
import { inBackground, type Backend } from '../keys/backend.ts';
import type { Bytes } from '../keys/bytes.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { keysIn, type RangeOptions } from '../keys/list.ts';
import { readRange, readRevision, type RangeSnapshot } from '../keys/read-range.ts';
import { checkBounds, RANGE_RULES, SILENCE } from '../keys/validate.ts';
import { waitWithin } from '../keys/wait-within.ts';
import { Watch, type KeyEvent } from '../keys/watch.ts';
import { CALL_RULES, checkCallOptions, type CallOptions } from '../options.ts';
import { backoffDelay } from '../system/backoff.ts';
import { sleepUnlessAborted } from '../system/timeouts.ts';
import { optionsCheck } from '../system/check-options.ts';
import { warn } from '../system/warn.ts';
import { linkSignals, onAbort } from '../util/abort.ts';
import { toRange, type Encoding } from '../wire/index.ts';
import { MirrorCopy } from './mirror-copy.ts';
import { MirrorFreshness } from './mirror-freshness.ts';

export interface MirrorOptions extends RangeOptions {
  /** How far the copy may be behind, in milliseconds, and still count as `current`. Default 5000. */
  readonly maxLagMs?: number | undefined;
  /** The timeout of each request that reads the keys. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /** Closes the mirror. */
  readonly signal?: AbortSignal | undefined;
}

const checkMirrorOptions = optionsCheck<MirrorOptions>({ ...RANGE_RULES, ...CALL_RULES, maxLagMs: SILENCE });

/** A step of a mirror from one state of the store to a later one. */
export interface MirrorChange<Event = KeyEvent> {
  readonly revision: number;
  /** Never empty. Each event has `previous`, the key as the mirror held it. */
  readonly events: readonly Event[];
  /** Whether the keys were reloaded. The events are then the differences, and not the changes of one revision. */
  readonly reloaded: boolean;
}

/** The payload that a mirror's listeners receive for each event name. */
export interface MirrorEvents<Event = KeyEvent> {
  readonly change: MirrorChange<Event>;
  /** The new value of `current`. */
  readonly current: boolean;
  /** The mirror has ended because of a permanent error, such as `permission_denied`. */
  readonly error: SeaworthyError;
}

/**
 * @internal A hook that is awaited before new keys and changes are applied to the copy. If it throws, the mirror ends.
 */
export type Prepare = (items: readonly KeyValue[]) => Promise<void>;

interface Waiter {
  readonly revision: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

type Listeners = { readonly [Name in keyof MirrorEvents]: Set<(event: MirrorEvents[Name]) => unknown> };

const MAX_LAG_MS = 5_000;
/**
 * The number of freshness checks per `maxLagMs`. Confirming that a healthy copy is current can take up to two check
 * intervals.
 */
const CHECKS_PER_LAG = 5;
/**
 * The longest interval between progress notifications. It bounds the wait for a revision that changed nothing in the
 * range, because only a progress notification reports such a revision.
 */
const MAX_PROGRESS_MS = 1_000;
const RELOAD_BACKOFF = { initialMs: 100, maxMs: 2_000 };

/**
 * An in-memory copy of a range, which follows the store. It always equals the range as it was at `revision`. It
 * survives outages, compaction and restores, and keeps its last state after it has ended.
 */
export class Mirror implements Iterable<KeyValue>, AsyncDisposable {
  readonly #backend: Backend;
  readonly #encoding: Encoding<Bytes>;
  readonly #options: MirrorOptions;
  readonly #prepare: Prepare | undefined;
  readonly #maxLagMs: number;
  readonly #copy: MirrorCopy;
  readonly #freshness: MirrorFreshness;
  readonly #end = new AbortController();
  readonly #waiters = new Set<Waiter>();
  readonly #listeners: Listeners = { change: new Set(), current: new Set(), error: new Set() };
  readonly #unlink: () => void;
  #revision: number;
  /** Aborted when the cluster that `#revision` belongs to has been replaced. */
  #cluster: AbortSignal;
  #stopListening: (() => void) | undefined;
  /** The number of consecutive reloads after which the watch delivered nothing. It determines the backoff. */
  #reloads = 0;

  /** @internal */
  static async open(
    backend: Backend,
    encoding: Encoding<Bytes>,
    options: MirrorOptions,
    prepare?: Prepare,
  ): Promise<Mirror> {
    checkMirrorOptions('mirror', options);
    checkBounds('a mirror', options);
    return new Mirror(backend, encoding, options, await load(backend, encoding, options, prepare), prepare);
  }

  private constructor(
    backend: Backend,
    encoding: Encoding<Bytes>,
    options: MirrorOptions,
    first: Loaded,
    prepare: Prepare | undefined,
  ) {
    this.#prepare = prepare;
    this.#backend = inBackground(backend);
    this.#encoding = encoding;
    this.#options = { ...options, signal: this.signal };
    this.#maxLagMs = options.maxLagMs ?? MAX_LAG_MS;
    this.#copy = new MirrorCopy(first.items);
    this.#revision = first.revision;
    this.#cluster = first.cluster;
    this.#freshness = new MirrorFreshness(backend.clock, this.#maxLagMs, (is) => this.#emit('current', is));
    this.#adopt(first);
    this.#settle();
    const { signal, unlink } = linkSignals(options.signal, backend.end);
    this.#unlink = unlink;
    if (signal.aborted) this.close();
    else onAbort(signal, () => this.close());
    this.#run().catch((error: unknown) => this.#fail(error));
  }

  /** The revision of the store that the copy equals. */
  get revision(): number {
    return this.#revision;
  }

  /** Whether the copy is known to hold every write that was acknowledged more than `maxLagMs` ago. */
  get current(): boolean {
    return !this.#cluster.aborted && !this.signal.aborted && this.#freshness.isCurrent;
  }

  /** Aborted when the mirror has ended: with `closed`, or with the error that ended it. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  get size(): number {
    return this.#copy.size;
  }

  /** Returns null if the key does not exist or is outside the range. */
  get(key: Bytes): KeyValue | null {
    return this.#copy.get(key);
  }

  has(key: Bytes): boolean {
    return this.#copy.get(key) !== null;
  }

  /** The keys in order, as they are now: later changes do not affect the iterator. */
  [Symbol.iterator](): IterableIterator<KeyValue> {
    return this.#copy.sorted.values();
  }

  /**
   * Calls `listener` at every event of that name until the returned function is called. An error of the listener
   * becomes a warning.
   */
  on<Name extends keyof MirrorEvents>(
    name: Name,
    listener: (event: MirrorEvents[Name]) => unknown,
  ): () => void {
    if (!Object.hasOwn(this.#listeners, name) || typeof listener !== 'function')
      throw invalidArgument('expected the event change, current or error, and a function');
    const listeners: Listeners[Name] = this.#listeners[name];
    const entry = (event: MirrorEvents[Name]): unknown => listener(event);
    listeners.add(entry);
    return () => void listeners.delete(entry);
  }

  /**
   * Resolves once the copy has reached `revision`, such as that of a write. Rejects with `cluster_changed` if the
   * cluster is replaced meanwhile, because the write may then be lost.
   */
  async waitFor(revision: number, options: CallOptions = {}): Promise<void> {
    checkCallOptions('mirror.waitFor', options);
    if (!Number.isSafeInteger(revision) || revision < 0)
      throw invalidArgument('expected revision to be a whole number from 0');
    if (this.#hasReached(revision)) return;
    if (this.signal.aborted) throw forCaller(this.signal.reason);
    let waiter!: Waiter;
    const reached = new Promise<void>((resolve, reject) => (waiter = { revision, resolve, reject }));
    this.#waiters.add(waiter);
    try {
      await waitWithin(this.#backend, reached, options, (timeoutMs) => {
        const text = `the mirror did not reach revision ${revision} within ${formatMs(timeoutMs)}`;
        return new SeaworthyError('timeout', `${text}; it is at ${this.#revision}`);
      });
    } finally {
      this.#waiters.delete(waiter);
    }
  }

  /** Stops following the store. Safe to call twice. */
  close(): void {
    this.#stop(new SeaworthyError('closed', 'the mirror is closed'));
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#backend;
    for (let isLoaded = true; !this.signal.aborted; isLoaded = false) {
      try {
        if (!isLoaded) this.#reload(await load(this.#backend, this.#encoding, this.#options, this.#prepare));
        await this.#follow();
      } catch (error) {
        if (!isCurable(error)) throw error;
      }
      await sleepUnlessAborted(clock, backoffDelay(RELOAD_BACKOFF, this.#reloads++, random), this.signal);
    }
  }

  #reload(loaded: Loaded): void {
    if (this.signal.aborted) return;
    this.#adopt(loaded);
    this.#advance({ revision: loaded.revision, events: this.#copy.replace(loaded), reloaded: true });
  }

  #adopt({ cluster, sentAt, revision }: Loaded): void {
    this.#stopListening?.();
    this.#cluster = cluster;
    // The cluster may have been replaced while the keys were prepared.
    if (cluster.aborted) return;
    this.#stopListening = onAbort(cluster, () => {
      this.#rejectWaiters(cluster.reason);
      // Deferred, because the client is in the middle of switching clusters, and listeners may call the client.
      queueMicrotask(() => this.#freshness.reset());
    });
    this.#freshness.add({ sentAt, revision });
  }

  /** Applies changes until the watch fails, the cluster is replaced, or the mirror ends. */
  async #follow(): Promise<void> {
    const watching = new AbortController();
    const { signal, unlink } = linkSignals(this.signal, this.#cluster, watching.signal);
    const { prefix, from, to } = this.#options;
    const intervalMs = Math.ceil(this.#maxLagMs / CHECKS_PER_LAG);
    try {
      const options = { prefix, from, to, since: this.#revision + 1, signal };
      const watch = new Watch(this.#backend, this.#encoding, options, Math.min(intervalMs, MAX_PROGRESS_MS));
      void this.#sampleRevisions(intervalMs, signal);
      for await (const { revision, events } of watch.revisions()) {
        if (this.#prepare !== undefined) await this.#prepare(events);
        if (signal.aborted) return;
        this.#reloads = 0;
        this.#advance({ revision, events: this.#copy.apply(events), reloaded: false });
      }
    } finally {
      watching.abort();
      unlink();
    }
  }

  async #sampleRevisions(intervalMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#backend;
    while (!signal.aborted) {
      const sentAt = clock.monotonicNow();
      // A failed read is ignored, and merely lets `current` expire. Permanent errors are reported by the watch.
      const revision = await readRevision(this.#backend, { signal, timeoutMs: this.#maxLagMs }).catch(
        () => null,
      );
      if (revision !== null && !signal.aborted) {
        this.#freshness.add({ sentAt, revision });
        this.#settle();
      }
      await sleepUnlessAborted(clock, Math.max(1, sentAt + intervalMs - clock.monotonicNow()), signal);
    }
  }

  #advance(change: MirrorChange): void {
    this.#revision = change.revision;
    if (change.events.length > 0) this.#emit('change', change);
    this.#settle();
  }

  #settle(): void {
    this.#freshness.reach(this.#revision);
    for (const waiter of this.#waiters) if (this.#hasReached(waiter.revision)) waiter.resolve();
  }

  #hasReached(revision: number): boolean {
    return revision <= this.#revision && !this.#cluster.aborted;
  }

  #rejectWaiters(error: unknown): void {
    for (const waiter of this.#waiters) waiter.reject(error);
  }

  #fail(thrown: unknown): void {
    if (this.signal.aborted) return;
    const error = isSeaworthyError(thrown)
      ? thrown
      : new SeaworthyError('protocol', messageOf(thrown), { cause: thrown });
    this.#stop(error);
    if (this.#listeners.error.size > 0) this.#emit('error', error);
    else warn('SEAWORTHY_MIRROR_ENDED', `a mirror no longer follows the store: ${error.message}`);
  }

  #stop(reason: SeaworthyError): void {
    if (this.signal.aborted) return;
    this.#unlink();
    this.#stopListening?.();
    this.#end.abort(reason);
    this.#rejectWaiters(reason);
    this.#freshness.reset();
  }

  /** Calls listeners synchronously, so that they find the copy at the revision of their event. */
  #emit<Name extends keyof MirrorEvents>(name: Name, event: MirrorEvents[Name]): void {
    const listeners: Listeners[Name] = this.#listeners[name];
    for (const listener of [...listeners])
      new Promise((resolve) => resolve(listener(event))).catch((error: unknown) =>
        warn('SEAWORTHY_LISTENER_FAILED', `a mirror's listener for ${name} threw: ${messageOf(error)}`),
      );
  }
}

interface Loaded extends RangeSnapshot {
  /** When the read began. */
  readonly sentAt: number;
}

async function load(
  backend: Backend,
  encoding: Encoding<Bytes>,
  options: MirrorOptions,
  prepare: Prepare | undefined,
): Promise<Loaded> {
  const { timeoutMs, signal } = options;
  const sentAt = backend.clock.monotonicNow();
  const range = toRange(keysIn(options), encoding);
  const snapshot = await readRange(backend, range, encoding.scope.length, { timeoutMs, signal });
  await prepare?.(snapshot.items);
  return { ...snapshot, sentAt };
}

/** Whether reading the keys again may help, now or later. */
function isCurable(error: unknown): boolean {
  return (
    isSeaworthyError(error) &&
    (error.retryable || error.code === 'compacted' || error.code === 'cluster_changed')
  );
}
