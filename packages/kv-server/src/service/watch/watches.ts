import type { Cancel, Clock } from '@seaworthy/core';
import { owned } from '@seaworthy/core/internal';
import type { KeyRange, Reply, WatchRequest } from '@seaworthy/client/wire';

import { ASSURED_ANSWER_BYTES } from '../../admission/memory-guard.ts';
import type { OutputAccount } from '../../admission/output-account.ts';
import type { LimitRefusal } from '../../machine/refused.ts';
import { ScanScheduler } from '../../admission/scan-scheduler.ts';
import { alwaysWritable, type WhenWritable } from '../../admission/semaphore.ts';
import { mapKeyOf } from '../../machine/bytes.ts';
import { followsGap } from '../../machine/keys/revision-gap.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { MAX_REVISION_BYTES, measureChanges, readChanges } from '../../machine/transactions/changes.ts';
import { compacted } from '../../machine/transactions/transactions.ts';
import { INTERNAL, refusal } from '../refusals.ts';
import { ChangeMatcher } from './change-matcher.ts';
import { HistoryHolds, type WatchCursor } from './history-holds.ts';
import { WatchPageCache, WORTHWHILE_BYTES, type WatchPage } from './watch-page-cache.ts';

/** Receives each answer of a watch, and whether more follow. */
export type OnChanges = (reply: Reply, hasMore: boolean) => void;

export interface OpenWatch {
  readonly end: () => void;
  /** @internal A paused watch gets no changes, but keeps its hold on the history like any watch that lags. */
  readonly setPaused?: (isPaused: boolean) => void;
  /**
   * The revision up to which all changes have been delivered. Null while a delivery is pending, and after the watch has
   * ended.
   */
  readonly told: number | null;
}

interface WantedWatch extends WatchRequest {
  /**
   * Returns the size limit for the changes of one revision. It is called only for a large revision, and counts only
   * if it exceeds `MAX_REVISION_BYTES`.
   */
  readonly maxRevisionBytes?: (() => number) | undefined;
  readonly cursor?: WatchCursor | undefined;
}

/** One open watch. */
interface Waiter {
  /** The first revision whose changes the watch has not received yet. */
  since: number;
  /** The revision of the store at the time when the watch was opened. */
  readonly openedAt: number;
  /** False if the watch's first revision was compacted before the server learnt of the watch. */
  readonly isAccepted: boolean;
  readonly cursor: WatchCursor | undefined;
  readonly stays: boolean;
  readonly waitMs: number;
  readonly onChanges: OnChanges;
  /** Backpressure: delays an answer until the client has read the earlier ones. */
  readonly whenWritable: WhenWritable;
  readonly output: OutputAccount | undefined;
  /** Delivers the pending changes; passed to `whenWritable`. */
  readonly run: (isWanted: boolean) => void;
  /** Whether a delivery is queued. A queued delivery will include all changes up to the time at which it runs. */
  isQueued: boolean;
  /** While the watch is paused, a delivery that comes up stays queued, which makes the watch `postponed`. */
  flow: 'running' | 'paused' | 'postponed';
  /** How often in a row the node had no memory for the watch's next revision. */
  shortages: number;
  isOver: boolean;
  /** Stops the timer. */
  cancel: () => void;
}

/** Watches with the same request. Their changes are found and encoded once for all of them. */
interface Group {
  readonly name: string;
  readonly request: Pick<WantedWatch, 'range' | 'previous' | 'only' | 'maxRevisionBytes'>;
  readonly waiters: Set<Waiter>;
}

/** Caps a watch's wait, so that the watches of vanished clients are released. */
const MAX_WAIT_MS = 30_000;
/**
 * The minimum timer interval while a delivery is queued. A watch with a `waitMs` of 0 may still wait a long time for
 * its delivery, and its timer must not spin meanwhile.
 */
const MIN_QUEUED_MS = 20;
/**
 * A watch counts as catching up if it lags by more than this many revisions, or starts more than this many changes in
 * the past. Such a watch goes through the scan scheduler.
 */
const FAR_BEHIND = 256;
/** A server without a leader for this long may be partitioned, and miss changes. */
const LEADERLESS_MS = 2_000;
/** A watch tries this often, at this interval, to get the memory for a large revision. */
const MAX_SHORTAGES = 120;
const SHORTAGE_MS = 500;
const CUT_OFF = 'this server has no leader, and may be cut off';
const STALLED = 'this server does not keep up with its leader; watch on another one';
const NOTHING = new Uint8Array(0);

/**
 * Serves watches on every member, from the locally applied state. It buffers no events and keeps only a cursor for each
 * watch, so slow clients cannot fill the memory. A slow client continues to read from the store's history. If it falls
 * further behind that history than {@link HistoryHolds} allows, it gets `compacted` with the oldest remaining revision.
 */
export class Watches {
  readonly #clock: Clock;
  readonly #machine: KvStateMachine;
  readonly #onInternal: (error: unknown) => void;
  readonly #admitsPage: (bytes: number) => boolean;
  readonly #scans: ScanScheduler;
  readonly #groups = new Map<string, Group>();
  readonly #matcher = new ChangeMatcher<Group>();
  readonly #pageCache = new WatchPageCache<Group>();
  /** Changes up to this revision have been matched against the watches. */
  #seen = 0;
  readonly #holds: HistoryHolds;
  /**
   * Keeps the changes that have not been matched against the watches yet in memory, because any watch may need them.
   */
  readonly #unseen = { since: 0 };
  #isScheduled = false;
  #waiting = 0;
  /** Cancels the leaderless timer; null while a leader is known. */
  #cancelCutOff: Cancel | null = null;
  #isCutOff = false;
  #isClosed = false;
  #isStalled = false;

  /**
   * `onInternal` receives errors from encoding changes. Such an error ends only the affected watches. `heldBytes` returns
   * how much compacted history may be kept for watches. `admitsPage` tells whether there is memory for a page with a
   * large revision.
   */
  constructor(
    clock: Clock,
    machine: KvStateMachine,
    onInternal: (error: unknown) => void = () => undefined,
    heldBytes: () => number = () => 0,
    admitsPage: (bytes: number) => boolean = () => true,
  ) {
    this.#admitsPage = admitsPage;
    this.#onInternal = onInternal;
    this.#clock = clock;
    this.#machine = machine;
    // These scans are not throttled as bulk work, because the history could then be compacted before the watches have
    // caught up.
    this.#scans = new ScanScheduler(clock);
    machine.onChange = () => this.#dispatchSoon();
    // A change and its compaction may be applied in one tick. A watch that has kept up must still get the
    // change.
    this.#holds = new HistoryHolds(clock, machine, heldBytes, (revision) => {
      if (this.#waiting > 0 && revision > this.#seen) this.#dispatch();
    });
  }

  /** The number of open watches. */
  get waiting(): number {
    return this.#waiting;
  }

  /**
   * Accepts a watch that starts at revision `since` and will be opened later with `cursor`. Does nothing if that
   * revision is already compacted.
   */
  accept(cursor: WatchCursor, since: number): void {
    if (since > this.#machine.store.changesAfter) cursor.park(this.#holds, since);
  }

  watch(
    request: WantedWatch,
    onChanges: OnChanges,
    whenWritable: WhenWritable = alwaysWritable,
    output?: OutputAccount,
  ): OpenWatch {
    const { since, waitMs, stays = false, cursor } = request;
    const { revision, store } = this.#machine;
    if (cursor !== undefined) this.#holds.delete(cursor);
    const why = this.#isCutOff ? CUT_OFF : this.#isStalled ? STALLED : null;
    if (why !== null) {
      onChanges(redirect(why), false);
      return { end: () => undefined, told: null };
    }
    if (this.#waiting === 0) this.#seen = Math.max(this.#seen, revision);
    const group = this.#groupOf(request);
    const waiter: Waiter = {
      since: since === 0 ? revision + 1 : since,
      openedAt: revision,
      isAccepted: since === 0 || since > store.changesAfter || since >= (cursor?.since ?? Infinity),
      cursor,
      stays,
      waitMs: Math.min(waitMs, MAX_WAIT_MS),
      onChanges,
      whenWritable,
      output,
      run: (isWanted) => this.#notifyNow(group, waiter, isWanted),
      isQueued: false,
      flow: 'running',
      shortages: 0,
      isOver: false,
      cancel: () => undefined,
    };
    group.waiters.add(waiter);
    this.#waiting++;
    this.#expect(group, waiter);
    if (waiter.since <= revision) this.#notify(waiter);
    const deliveredUpTo = (): number | null => this.#deliveredUpTo(waiter);
    return {
      end: () => this.#end(group, waiter, answerOf(waiter.since - 1, false)),
      setPaused: (isPaused) => this.#setPaused(waiter, isPaused),
      get told() {
        return deliveredUpTo();
      },
    };
  }

  #setPaused(waiter: Waiter, isPaused: boolean): void {
    const { flow } = waiter;
    // A repeated pause tells that the reader is still making progress, so the time of its hold starts again.
    if (isPaused && flow === 'postponed') this.#holdIfQueued(waiter);
    if (isPaused === (flow !== 'running')) return;
    waiter.flow = isPaused ? 'paused' : 'running';
    if (flow !== 'postponed') return;
    waiter.isQueued = false;
    this.#notify(waiter);
  }

  #deliveredUpTo({ isQueued, isOver, since }: Waiter): number | null {
    if (isQueued || isOver) return null;
    return Math.min(this.#machine.revision, Math.max(since - 1, this.#seen));
  }

  /**
   * Records whether there is a leader. After a while without a leader, all watches are redirected, because the majority
   * may be committing changes without this server.
   */
  follow(hasLeader: boolean): void {
    if (hasLeader) {
      this.#cancelCutOff?.();
      this.#cancelCutOff = null;
      this.#isCutOff = false;
    } else if (!this.#isClosed)
      this.#cancelCutOff ??= this.#clock.schedule(LEADERLESS_MS, () => {
        this.#isCutOff = true;
        this.#endAll(redirect(CUT_OFF));
      });
  }

  /** Redirects all watches for as long as this server fails to apply the entries that the leader commits. */
  stall(isStalled: boolean): void {
    this.#isStalled = isStalled;
    if (isStalled) this.#endAll(redirect(STALLED));
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelCutOff?.();
    this.#endAll({ ok: false, refusal: refusal('shutting_down', 'this server is stopping') });
    this.#holds.close();
  }

  #endAll(reply: Reply): void {
    for (const group of [...this.#groups.values()])
      for (const waiter of [...group.waiters]) this.#end(group, waiter, reply);
  }

  /**
   * Sends a progress notification, with the revision checked so far, if no change arrives within `waitMs`.
   */
  #expect(group: Group, waiter: Waiter, waitMs = waiter.waitMs): void {
    waiter.cancel = this.#clock.schedule(waitMs, () => {
      if (waiter.isQueued) return this.#expect(group, waiter, Math.max(waiter.waitMs, MIN_QUEUED_MS));
      waiter.since = Math.max(this.#seen + 1, waiter.since);
      const mark = answerOf(waiter.since - 1, waiter.stays);
      if (!waiter.stays) return this.#end(group, waiter, mark);
      waiter.onChanges(mark, true);
      this.#expect(group, waiter);
    });
  }

  #end(group: Group, waiter: Waiter, reply: Reply): void {
    if (waiter.isOver) return;
    waiter.isOver = true;
    waiter.cancel();
    group.waiters.delete(waiter);
    this.#holds.delete(waiter);
    if (--this.#waiting === 0) this.#holds.delete(this.#unseen);
    if (reply.ok && waiter.isAccepted && !waiter.stays)
      waiter.cursor?.park(this.#holds, reply.answer.revision + 1);
    if (group.waiters.size === 0) this.#drop(group);
    waiter.onChanges(reply, false);
  }

  #groupOf(request: Group['request']): Group {
    const { range, previous, only, maxRevisionBytes } = request;
    const name = `${only} ${previous} ${maxRevisionBytes === undefined} ${nameOf(range)}`;
    const known = this.#groups.get(name);
    if (known !== undefined) return known;
    const kept = { key: owned(range.key), end: range.end === null ? null : owned(range.end) };
    const group: Group = {
      name,
      request: { range: kept, previous, only, maxRevisionBytes },
      waiters: new Set(),
    };
    this.#groups.set(name, group);
    this.#matcher.add(kept, group);
    return group;
  }

  #drop(group: Group): void {
    this.#groups.delete(group.name);
    this.#pageCache.forget(group);
    this.#matcher.delete(group.request.range, group);
  }

  #dispatchSoon(): void {
    if (this.#isScheduled || this.#waiting === 0) return;
    this.#isScheduled = true;
    this.#clock.defer(() => {
      this.#isScheduled = false;
      this.#dispatch();
    });
  }

  /** Finds the watches that the changes since the last dispatch affect, and notifies them. */
  #dispatch(): void {
    const { store, revision } = this.#machine;
    // Up to this revision, a watch without a queued delivery has missed nothing, however long it has waited.
    const isComplete = store.keepsChangesFrom(this.#seen + 1);
    const known = isComplete ? this.#seen : 0;
    // After a snapshot the history may not reach back far enough, so any watch may be affected.
    if (!isComplete) this.#matcher.forgetAll();
    const { touched, through } = isComplete
      ? this.#matcher.match(store, this.#seen)
      : { touched: [...this.#groups.values()], through: revision };
    this.#seen = through;
    for (const group of touched) {
      let isBehind = false;
      for (const waiter of [...group.waiters]) {
        if (!waiter.isQueued) waiter.since = Math.max(waiter.since, known + 1);
        if (waiter.since <= revision) this.#notify(waiter);
        isBehind ||= waiter.isQueued;
      }
      if (!isBehind) this.#matcher.forget(group);
    }
    if (through >= revision || this.#waiting === 0) return this.#holds.delete(this.#unseen);
    this.#unseen.since = through + 1;
    this.#holds.add(this.#unseen);
    this.#dispatchSoon();
  }

  /** Queues a delivery, unless one is queued already. */
  #notify(waiter: Waiter): void {
    if (waiter.isQueued) return;
    waiter.isQueued = true;
    if (this.#isCatchingUp(waiter)) this.#scans.take(waiter.whenWritable, waiter.run);
    else waiter.whenWritable(waiter.run);
    this.#holdIfQueued(waiter);
  }

  /** Holds the history for a watch whose delivery is still queued. Most deliveries run at once, and need no hold. */
  #holdIfQueued(waiter: Waiter): void {
    if (waiter.isQueued && waiter.isAccepted && !waiter.isOver) this.#holds.add(waiter);
  }

  /**
   * Whether a watch lags so far that it must go through the scan scheduler. A watch that has kept up is not delayed
   * just because a revision is large, since that revision may be compacted in the same tick.
   */
  #isCatchingUp({ since, openedAt }: Waiter): boolean {
    const { journal, revision } = this.#machine.store;
    return (
      revision - since > FAR_BEHIND || (since <= openedAt && journal.end - journal.find(since) > FAR_BEHIND)
    );
  }

  /**
   * Makes a watch wait if the node has no memory for its page, and returns whether it has to wait. The watch keeps only
   * its cursor meanwhile.
   */
  #waitsForMemory(waiter: Waiter, bytes: number): boolean {
    const { output } = waiter;
    if (output === undefined || output.admits(bytes)) return false;
    waiter.isQueued = true;
    output.wait(bytes, (isWanted) => (isWanted ? waiter.whenWritable(waiter.run) : waiter.run(false)));
    this.#holdIfQueued(waiter);
    return true;
  }

  #notifyNow(group: Group, waiter: Waiter, isWanted: boolean): void {
    if (waiter.flow !== 'running' && isWanted) {
      waiter.flow = 'postponed';
      return;
    }
    waiter.isQueued = false;
    this.#holds.delete(waiter);
    if (!isWanted || waiter.isOver) return;
    const { store, revision } = this.#machine;
    const { since } = waiter;
    if (!waiter.isAccepted || !store.keepsChangesFrom(since))
      return this.#end(group, waiter, historyLost(since, store.changesAfter));
    if (followsGap(store.gap, since))
      return this.#end(group, waiter, historyLost(since, store.gap.before - 1));
    let page: WatchPage | null | undefined = this.#pageCache.find(group, since, revision);
    // Measure the page first, to avoid reading a page that would have to wait for memory.
    const isMeasured = page === undefined && waiter.output?.budget.isContended === true;
    try {
      if (isMeasured && this.#waitsForMemory(waiter, this.#measure(group, since))) return;
      page ??= this.#read(group, since, ASSURED_ANSWER_BYTES);
      if (page === null && !this.#admitsPage(this.#measure(group, since)))
        return this.#retryLater(group, waiter);
      page ??= this.#read(
        group,
        since,
        Math.max(MAX_REVISION_BYTES, group.request.maxRevisionBytes?.() ?? 0),
      );
    } catch (error) {
      this.#onInternal(error);
      return this.#end(group, waiter, { ok: false, refusal: INTERNAL });
    }
    if (page === null) return this.#end(group, waiter, tooLarge(since));
    if (!isMeasured && this.#waitsForMemory(waiter, page.bytes)) return;
    waiter.since = page.through + 1;
    waiter.shortages = 0;
    // The page is empty if only filtered changes occurred.
    if (!page.isEmpty && !waiter.stays) return this.#end(group, waiter, page.reply);
    if (!page.isEmpty) waiter.onChanges(page.reply, true);
    if (this.#pageCache.isOverfull && ![...group.waiters].some((other) => other.since === since))
      this.#pageCache.trim();
    if (page.through < revision) this.#notify(waiter);
  }

  /** Other watches may be holding the memory, so a watch gives up on a large revision only after a while. */
  #retryLater(group: Group, waiter: Waiter): void {
    if (++waiter.shortages > MAX_SHORTAGES)
      return this.#end(group, waiter, tooLarge(waiter.since, ASSURED_ANSWER_BYTES));
    waiter.isQueued = true;
    this.#holdIfQueued(waiter);
    waiter.cancel();
    waiter.cancel = this.#clock.schedule(SHORTAGE_MS, () => {
      this.#expect(group, waiter);
      waiter.whenWritable(waiter.run);
    });
  }

  #measure(group: Group, since: number): number {
    const { store } = this.#machine;
    return measureChanges(store, group.request, since, this.#matcher.knownOf(store, group));
  }

  /** Null if the changes of the revision `since` have more than `maxBytes`. */
  #read(group: Group, since: number, maxBytes: number): WatchPage | null {
    const { store, revision } = this.#machine;
    const changes = readChanges(store, group.request, since, maxBytes, this.#matcher.knownOf(store, group));
    if (changes === null) return null;
    const { isEmpty, through } = changes;
    const result = owned(changes.result);
    const reply = answerOf(through, !isEmpty, result);
    const page = { since, revision, through, isEmpty, reply, result, bytes: result.length };
    // A small page is of use only until the next change, and so only to the other watches of its group.
    if (group.waiters.size > 1 || page.bytes >= WORTHWHILE_BYTES) this.#pageCache.add(group, page);
    return page;
  }
}

function answerOf(through: number, hasMore: boolean, result: Uint8Array = NOTHING): Reply {
  return {
    ok: true,
    answer: { succeeded: hasMore, revision: through, current: null, session: 0, result },
  };
}

function redirect(why: string): Reply {
  return { ok: false, refusal: refusal('not_leader', why) };
}

function historyLost(since: number, store: number): Reply {
  const { code, message } = compacted(since, store + 1);
  return { ok: false, refusal: { code, message, leader: null, leaderUrl: null, since: store + 1 } };
}

/**
 * The refusal of a revision that is too large to send. It is reported as `compacted`, because the remedy is the same:
 * the client reads the keys again.
 */
function tooLarge(revision: number, limit = MAX_REVISION_BYTES): Reply {
  const message = `the changes of revision ${revision} have more than ${limit} bytes`;
  const why: LimitRefusal = { ...refusal('compacted', message), since: revision + 1, limit: 'revision' };
  return { ok: false, refusal: why };
}

function nameOf({ key, end }: KeyRange): string {
  return end === null ? `${key.length} ${mapKeyOf(key)}` : `${key.length} ${mapKeyOf(key)}…${mapKeyOf(end)}`;
}
