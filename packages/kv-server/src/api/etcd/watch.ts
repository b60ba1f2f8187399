import { encodeCommand, encodeWatch, type KeyRange, type Reply } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import type { LimitRefusal } from '../../machine/refused.ts';
import { WatchCursor } from '../../service/watch/history-holds.ts';
import type { OpenWatch } from '../../service/watch/watches.ts';
import { SharedFields } from '../grpc/message-type.ts';
import type { CallContext, Incoming, Outgoing } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { GrpcError, type GrpcCode } from '../grpc/status.ts';
import { only, type Done } from '../shared/store-calls.ts';
import { decideOnce, needsDecision, watchOf } from './decide-once.ts';
import { errorOf, etcdError, isTemporary, keyTooLong } from './errors.ts';
import { watchResponse, type WatchCreate, type WatchRequest, type WatchResponse } from './messages.ts';
import { OrderedAnswers } from './ordered-answers.ts';
import { MAX_ANSWER_BYTES } from './range.ts';
import { isReversed, isTransient, pastLogin, rangeOf, type EtcdStore } from './store.ts';
import { WatchResponses } from './watch-responses.ts';

const NO_PUTS = 0;
const NO_DELETES = 1;
/** Maximum interval between progress notifications for a watch with `progress_notify`. */
const PROGRESS_MS = 30_000;
/** Polling interval while a progress request waits for watchers to catch up. */
const CHECK_MS = 10;
const DENIALS: ReadonlySet<GrpcCode> = new Set(['unauthenticated', 'permissionDenied']);
/** Delay before a watch is reopened after a transient refusal, such as no leader. */
const RETRY_MS = 500;
/** After this many consecutive refusals the stream fails, so that the client fails over to another server. */
const MAX_RETRIES = 20;
/** Memory needed to encode the events of a revision, as a multiple of their bytes. */
const ENCODING_FACTOR = 6;
const NO_MEMORY = 'this server has too little memory (--memory-bytes)';
/** The `watch_id` of a response that belongs to no single watch. */
const NO_ID = -1;
/** A value that is lower than every revision. */
const NOT_CAUGHT_UP = -1;

/** Encoded responses by watch result. Identical watches get the same result object, so it is encoded once. */
const responseCache = new WeakMap<Uint8Array, WatchResponses>();

/**
 * The fields that a watch keeps from its request. The request itself is not kept, because it is a view of a message
 * that may be megabytes long.
 */
interface WatchOptions extends Pick<
  WatchCreate,
  'start_revision' | 'progress_notify' | 'prev_kv' | 'fragment'
> {
  readonly skipsPuts: boolean;
  readonly skipsDeletes: boolean;
}

interface Watcher {
  readonly id: Int;
  /** The encoded `watch_id` field, shared by all messages of this watcher. */
  readonly number: SharedFields;
  readonly request: WatchOptions;
  readonly range: KeyRange;
  /** Releases the memory that is reserved for the keys of `range`. */
  readonly release: () => void;
  /** The next revision to deliver, in this store's numbering. */
  since: number;
  open: OpenWatch | null;
  /** Number of consecutive refusals. */
  retries: number;
}

/** All watches of one stream of `etcdserverpb.Watch`. */
export class WatchStream implements Incoming<WatchRequest> {
  readonly #store: EtcdStore;
  readonly #outgoing: Outgoing<WatchResponse>;
  readonly #call: CallContext;
  /** The call context for admitted watches, which continue after the login has expired. */
  readonly #admitted: CallContext;
  readonly #watchers = new Map<Int, Watcher>();
  readonly #maxRetries: number;
  /** A `created` answer names no key, so clients match answers to requests by their order. */
  readonly #answers = new OrderedAnswers((error) => this.#outgoing.fail(error));
  #nextId = 0;
  #progressWanted = false;
  #isOver = false;

  constructor(
    store: EtcdStore,
    outgoing: Outgoing<WatchResponse>,
    call: CallContext,
    maxRetries = MAX_RETRIES,
  ) {
    this.#maxRetries = maxRetries;
    this.#store = store;
    this.#outgoing = outgoing;
    this.#call = call;
    this.#admitted = pastLogin(call);
    if (this.#firstLeader() === null) store.checkLeader(call);
  }

  onMessage({ create_request, cancel_request, progress_request }: WatchRequest): void {
    // Refusals that are queued behind other answers take memory too.
    if (!this.#store.service.memoryGuard.admitsAnother('watch', this.#answers.waiting - this.#watchers.size))
      this.#outgoing.fail(etcdError('resourceExhausted', `too many requests: ${NO_MEMORY}`));
    else if (create_request !== undefined) this.#create(create_request);
    else if (cancel_request !== undefined) this.#cancel(cancel_request.watch_id);
    else if (progress_request !== undefined && !this.#progressWanted) {
      this.#progressWanted = true;
      // Coalesce the progress requests of a tick. Each request costs a pass over the watchers, and one frame can hold
      // thousands of requests.
      this.#store.clock.defer(() => this.#sendProgress());
    }
  }

  /** The client has half-closed the stream; its watches continue. */
  onEnd(): void {
    return undefined;
  }

  onGone(): void {
    this.#isOver = true;
    for (const watcher of [...this.#watchers.values()]) this.#drop(watcher);
  }

  #drop(watcher: Watcher): void {
    // Unregister the watcher first, because a watcher that is still registered is reopened when its watch ends.
    this.#watchers.delete(watcher.id);
    watcher.open?.end();
    // A watcher that has not begun keeps its keys until it has been admitted or denied.
    if (watcher.since > 0) watcher.release();
  }

  #create(request: WatchCreate): void {
    const longest = Math.max(request.key.length, request.range_end.length);
    const { keyBytes } = this.#store.service.limits;
    if (longest > keyBytes) return this.#refuse(keyTooLong(longest, keyBytes));
    const key = request.key.length === 0 ? Buffer.alloc(1) : owned(request.key);
    const range = rangeOf(key, owned(request.range_end));
    if (request.start_revision < 0)
      return this.#refuse('etcdserver: mvcc: required revision has been compacted');
    if (isReversed(range)) return this.#refuse('mvcc: watcher range is empty');
    if (this.#watchers.has(request.watch_id) && request.watch_id !== 0)
      return this.#refuse('mvcc: duplicate watch ID provided on the WatchStream');
    const { memoryGuard, watching } = this.#store.service;
    const pending = Math.max(this.#answers.waiting, this.#store.resumedWatches.waiting);
    const release = memoryGuard.admitsAnother('watch', watching + pending)
      ? memoryGuard.reserveWatchKeys(key.length + request.range_end.length)
      : null;
    if (release === null) return this.#refuse(`etcdserver: too many requests: ${NO_MEMORY}`);
    const id = request.watch_id === 0 ? this.#chooseId() : request.watch_id;
    const number = new SharedFields(watchResponse, () => ({ watch_id: id }));
    const watcher: Watcher = {
      id,
      number,
      request: optionsOf(request),
      range,
      release,
      since: 0,
      open: null,
      retries: 0,
    };
    this.#watchers.set(id, watcher);
    // Hold the history now, because a compaction may happen while the watch waits for its turn to begin.
    const cursor = new WatchCursor();
    const start = startOf(watcher.request);
    this.#store.service.watchService.watches.accept(cursor, start ?? this.#store.machine.revision + 1);
    const isShown = needsDecision(this.#store, this.#call);
    this.#answers.add(
      (isShown ? this.#intercept(watcher) : this.#admit(watcher, this.#call)).then(
        ({ revision }) => this.#begin.bind(this, watcher, cursor, revision),
        (error: unknown) => this.#deny.bind(this, watcher, cursor, error),
      ),
    );
  }

  #deny(watcher: Watcher, cursor: WatchCursor, error: unknown): void {
    cursor.close();
    watcher.release();
    if (this.#isOver) return;
    if (!(error instanceof GrpcError) || error.code === 'unavailable') return this.#outgoing.fail(error);
    // The Go client resumes its watches only after `unavailable`.
    if (isTemporary(error)) return this.#outgoing.fail(etcdError('unavailable', 'request timed out'));
    if (this.#watchers.get(watcher.id) === watcher) this.#watchers.delete(watcher.id);
    this.#sendRefusal(reasonOf(error));
  }

  #chooseId(): number {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #refuse(reason: string): void {
    this.#answers.add(() => this.#sendRefusal(reason));
  }

  #sendRefusal(reason: string): void {
    const header = this.#store.header();
    this.#outgoing.send({ header, watch_id: NO_ID, created: true, canceled: true, cancel_reason: reason });
  }

  /**
   * Waits for the first leader after a start: the Go client reconnects as soon as a restarted server listens,
   * and cancels its watches on "no leader".
   */
  #firstLeader(): Promise<void> | null {
    return this.#call.needsLeader ? this.#store.firstLeader() : null;
  }

  /**
   * Checks read permission, so that a denied watch fails now and not at the first change. The result has the
   * current revision.
   */
  async #admit({ range, request }: Watcher, call: CallContext): Promise<Done> {
    const firstLeader = this.#firstLeader();
    if (firstLeader !== null) await firstLeader;
    const { resumedWatches } = this.#store;
    // Only watches with a start revision are delayed. A watch without one would miss the writes that are applied
    // during the delay.
    if (request.start_revision !== 0 && !resumedWatches.passes(1))
      await new Promise<void>((resolve) => resumedWatches.later(1, resolve));
    const probe = { do: 'get', range, limit: 1, revision: 0, reverse: false, want: 'keys' } as const;
    const query = this.#store.machine.access.isOn || !this.#store.service.isCurrent ? only(probe) : only();
    try {
      return await this.#store.query(query, true, call);
    } catch (error) {
      if (!(error instanceof GrpcError) || !DENIALS.has(error.code)) throw error;
      // A follower may not yet have applied a login or a permission that another server has just confirmed.
      return await this.#store.query(query, false, call);
    }
  }

  /**
   * Runs the interceptors for a watch. The watch gets its revision first, so that it misses no write that is made while
   * the interceptors decide.
   */
  async #intercept(watcher: Watcher): Promise<Done> {
    const done = await this.#admit(watcher, { ...this.#call, isIntercepted: true });
    await decideOnce(
      this.#store,
      this.#call,
      () => watchOf(watcher.range),
      () => Promise.resolve(undefined),
    );
    return done;
  }

  #begin(watcher: Watcher, cursor: WatchCursor, revision: number): void {
    const { request, id } = watcher;
    // The cursor's hold on the history can end here, because the watch takes its own hold before this call returns.
    cursor.close();
    if (this.#watchers.get(id) !== watcher) watcher.release();
    if (this.#isOver) return;
    watcher.since = startOf(request) ?? revision + 1;
    const deliveredUpTo = Math.min(revision, watcher.since - 1);
    this.#outgoing.send({ header: this.#store.header(deliveredUpTo), watch_id: id, created: true });
    if (this.#watchers.get(id) === watcher) this.#open(watcher, cursor);
  }

  #open(watcher: Watcher, cursor?: WatchCursor): void {
    const { request, range, since } = watcher;
    const only = request.skipsPuts ? 'deletes' : request.skipsDeletes ? 'puts' : 'all';
    const wanted = {
      range,
      since,
      waitMs: PROGRESS_MS,
      previous: request.prev_kv,
      only,
      stays: true,
    } as const;
    const encoded = encodeCommand({ op: 'watch', body: encodeWatch(wanted) });
    const onChanges = (reply: Reply, hasMore: boolean): void => {
      // The store calls this for all its watchers in a loop, where an exception would end the process.
      try {
        this.#onChanges(watcher, reply, hasMore);
      } catch (error) {
        this.#outgoing.fail(error);
      }
    };
    const { whenWritable, caller } = this.#admitted;
    const { retries } = watcher;
    const maxRevisionBytes = revisionLimitOf(this.#store);
    const context = { caller, whenWritable, cursor, maxRevisionBytes, isIntercepted: true };
    watcher.open = this.#store.service.openWatch(encoded, onChanges, context);
    // The first answer can fail the stream before `watcher.open` is set. `onGone` has then missed this watch.
    if (this.#isOver) watcher.open?.end();
    if (watcher.retries === retries) watcher.retries = 0;
  }

  #onChanges(watcher: Watcher, reply: Reply, hasMore: boolean): void {
    if (this.#watchers.get(watcher.id) !== watcher) return;
    if (!reply.ok) return this.#onRefusal(watcher, reply);
    const { revision, result } = reply.answer;
    watcher.since = Math.max(watcher.since, revision + 1);
    const { request, id } = watcher;
    const isMute = request.skipsPuts && request.skipsDeletes;
    if (result !== undefined && result.length > 0 && !isMute) this.#send(watcher, result, revision);
    // A watch from a future revision has made no progress yet.
    else if (request.progress_notify && revision <= this.#store.machine.revision)
      this.#outgoing.send({ header: this.#store.header(revision), watch_id: id });
    if (!hasMore && !this.#isOver) this.#open(watcher);
  }

  #send({ number, request }: Watcher, result: Uint8Array, revision: number): void {
    let changes = responseCache.get(result);
    if (changes === undefined) {
      changes = new WatchResponses(this.#store, this.#store.header(revision), result);
      responseCache.set(result, changes);
    }
    for (const part of request.fragment ? changes.parts : changes.whole)
      this.#outgoing.sendShared(part, number);
  }

  #onRefusal(watcher: Watcher, { refusal }: Extract<Reply, { ok: false }>): void {
    const error = errorOf(refusal, this.#call.caller.authorization !== undefined);
    if (refusal.code === 'compacted') return this.#cancelCompacted(watcher, refusal);
    if (isTransient(refusal.code, this.#call) || refusal.code === 'busy') {
      // The error must not be "no leader", because the Go client would cancel its watches.
      if (++watcher.retries > this.#maxRetries)
        return this.#outgoing.fail(etcdError('unavailable', 'request timed out'));
      watcher.open = null;
      this.#store.clock.schedule(RETRY_MS, () => {
        if (this.#watchers.get(watcher.id) === watcher) this.#open(watcher);
      });
      return;
    }
    if (error.code === 'unavailable')
      return this.#outgoing.fail(
        refusal.code === 'not_leader' ? etcdError('unavailable', 'no leader') : error,
      );
    this.#drop(watcher);
    const header = this.#store.header();
    this.#outgoing.send({ header, watch_id: watcher.id, canceled: true, cancel_reason: reasonOf(error) });
  }

  /**
   * Cancels a watcher whose next revision is compacted or too large to send. `since` is the oldest available revision,
   * in this store's numbering.
   */
  #cancelCompacted(watcher: Watcher, { since = 0, message, limit }: LimitRefusal): void {
    this.#drop(watcher);
    const { cluster_id, member_id, raft_term } = this.#store.header();
    this.#outgoing.send({
      header: { cluster_id, member_id, raft_term },
      watch_id: watcher.id,
      canceled: true,
      compact_revision: since + 1,
      ...(limit === 'revision' ? { cancel_reason: `${message}, and ${NO_MEMORY}` } : {}),
    });
  }

  #cancel(id: Int): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return;
    this.#drop(watcher);
    this.#answers.add(() =>
      this.#outgoing.send({ header: this.#store.header(), watch_id: id, canceled: true }),
    );
  }

  /**
   * Waits until all watchers have caught up, and then sends the revision up to which they have all received every
   * change. Clients resume every watch of the stream after that revision. It is therefore sent only if no watcher has
   * received a later revision or has asked to start at a later revision.
   */
  #sendProgress(): void {
    if (this.#isOver) return;
    if (!this.#store.service.isCurrent)
      return void this.#store.clock.schedule(RETRY_MS, () => this.#sendProgress());
    const newest = this.#store.machine.revision;
    let [revision, furthest] = [newest, 0];
    for (const { open, since } of this.#watchers.values()) {
      revision = Math.min(revision, (since === 0 ? null : open?.told) ?? NOT_CAUGHT_UP);
      furthest = Math.max(furthest, since - 1);
    }
    if (furthest <= newest && revision < furthest)
      return void this.#store.clock.schedule(CHECK_MS, () => this.#sendProgress());
    this.#progressWanted = false;
    // As in etcd, the request is dropped while a watcher waits for a future revision.
    if (furthest <= newest) this.#outgoing.send({ header: this.#store.header(revision), watch_id: NO_ID });
  }
}

/** The first revision of a watch in this store's numbering, or null for a watch that starts now. */
function startOf({ start_revision }: WatchOptions): number | null {
  const start = Math.min(Number(start_revision), Number.MAX_SAFE_INTEGER);
  return start === 0 ? null : Math.max(1, start - 1);
}

function revisionLimitOf({ service }: EtcdStore): () => number {
  return () => Math.min(MAX_ANSWER_BYTES, service.memoryGuard.spareBytes / ENCODING_FACTOR);
}

function optionsOf({
  start_revision,
  progress_notify,
  prev_kv,
  fragment,
  filters,
}: WatchCreate): WatchOptions {
  const [skipsPuts, skipsDeletes] = [filters.includes(NO_PUTS), filters.includes(NO_DELETES)];
  return { start_revision, progress_notify, prev_kv, fragment, skipsPuts, skipsDeletes };
}

/** The reason for cancelling a watch. For a denial, etcd uses the format in which the Go client prints a gRPC error. */
function reasonOf({ code, message, reason }: GrpcError): string {
  if (!DENIALS.has(code) && reason !== 'unauthenticated') return message;
  return `rpc error: code = ${code.charAt(0).toUpperCase()}${code.slice(1)} desc = ${message}`;
}
