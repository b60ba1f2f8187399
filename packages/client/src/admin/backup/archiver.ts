/*
 * The archiver follows a cluster's log into an archive (`backup/archive/archive.ts`). It works in rounds: it reads the
 * entries after the archive's last segment from any server, and stores them as the next segment. Bases and the deletion
 * of old objects run beside the rounds, so that they delay no entry.
 *
 * The archive is its only state. After a crash, or when another archiver has written a segment first, it goes on from
 * whatever the last segment is. It holds at most one segment in memory, and reads no more until that is stored.
 */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';

import type { Archive } from '../../backup/archive/archive.ts';
import { expire } from '../../backup/archive/expire.ts';
import type { Line } from '../../backup/archive/line.ts';
import type { SegmentHeader } from '../../backup/archive/segment.ts';
import { BackupError } from '../../backup/backup-error.ts';
import { isSeaworthyError } from '../../errors.ts';
import { resolveOptions, type ClientOptions } from '../../options.ts';
import type { ClientClock } from '../../system/ports.ts';
import { sleepUnlessAborted } from '../../system/timeouts.ts';
import { JsonApi } from '../http/json-api.ts';
import { BackgroundTask } from './background-task.ts';
import { BaseKeeper } from './base-keeper.ts';
import { LogCalls, type LogPage, type LogRequest } from './log-calls.ts';
import { firstOfClock, firstOfLog, NextSegment } from './next-segment.ts';

const ROUND_MS = 1_000;
const SEGMENT_BYTES = 8 * 1_048_576;
const MAX_EXPIRY_INTERVAL_MS = 3_600_000;
/** If another archiver is further ahead than this many segments, a listing finds the last one sooner. */
const MAX_PROBES = 8;
/** The leader's clock has jumped if it has moved by this much more than the time that has passed. */
const JUMP_SECONDS = 60;

export type ArchiverEvent =
  /** The archive can be restored up to this revision. Reported at the start, and after a failure or a gap. */
  | { readonly type: 'current'; readonly line: string; readonly cluster: string; readonly revision: number }
  | { readonly type: 'base'; readonly line: string; readonly revision: number }
  | { readonly type: 'line'; readonly line: string; readonly cluster: string; readonly wentBack: boolean }
  | { readonly type: 'gap'; readonly line: string; readonly after: number; readonly before: number }
  | { readonly type: 'clock'; readonly from: number; readonly to: number }
  /** Another cluster has started a line in this archive, although this one still runs. */
  | { readonly type: 'shared'; readonly line: string }
  | { readonly type: 'damage'; readonly damage: string }
  | { readonly type: 'failure'; readonly error: unknown };

export interface ArchiverOptions {
  /** Called again after each failure, because an archiver runs for longer than its certificate is valid. */
  readonly clientOptions: () => ClientOptions;
  readonly archive: Archive;
  readonly retainMs: number;
  readonly clock: ClientClock;
  readonly wallNow: () => number;
  /** Ends all requests to the cluster. */
  readonly signal: AbortSignal;
  readonly onEvent: (event: ArchiverEvent) => void;
}

interface Position {
  readonly line: Line;
  readonly bases: BaseKeeper;
  next: NextSegment;
}

export class Archiver {
  readonly #options: ArchiverOptions;
  readonly #log: LogCalls;
  readonly #id: string;
  readonly #base: BackgroundTask;
  readonly #expiry: BackgroundTask;
  #api: JsonApi;
  #position: Position | null = null;
  /** The number of the newest line that the cluster's log no longer continues. */
  #abandonedLine = 0;
  /** The newest line of another cluster that this archiver has seen, and the second at which it will answer that. */
  #rival = { line: 0, answerAt: Infinity };
  /** The leader's time in the last page, and the monotonic time before that page was asked for. */
  #lastSeen: { readonly now: number; readonly askedAt: number } | null = null;
  #hasStarted = false;
  #isCurrent = false;
  /** The monotonic time before which every acknowledged write can be restored. */
  #completeAt: number | null = null;

  constructor(options: ArchiverOptions) {
    const { archive, clock, signal, retainMs } = options;
    this.#options = options;
    this.#api = this.#newApi();
    this.#log = new LogCalls(() => this.#api, signal);
    this.#id = createHash('sha256').update(archive.location).digest('hex').slice(0, 16);
    const onFailure = (error: unknown): void => this.#fail(error);
    this.#base = new BackgroundTask(clock, 0, onFailure);
    this.#expiry = new BackgroundTask(clock, Math.min(retainMs / 4, MAX_EXPIRY_INTERVAL_MS), onFailure);
  }

  /**
   * Makes rounds until `stop` is aborted, and then one more. Rejects if the first contact with the cluster or the archive
   * shows a mistake, such as a wrong key, or if the cluster refuses the login. Other failures are reported, and the work goes on.
   */
  async run(stop: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    for (let isLast = false; !isLast;) {
      isLast = stop.aborted;
      const beganAt = clock.monotonicNow();
      try {
        // While another archiver does the work, this one insists only to learn the archive's state, and to stop safely.
        let isStored = await this.round();
        if (!isStored && !this.#isCurrent) isStored = await this.round();
        while (!isStored && isLast) isStored = await this.round();
      } catch (error) {
        const mayPass = isSeaworthyError(error) && error.retryable;
        // A supervisor may start the command again with newer credentials, which this process would never get.
        const isLoggedOut = isSeaworthyError(error) && error.code === 'unauthenticated';
        if (isLast || isLoggedOut || (!this.#hasStarted && !mayPass)) throw error;
        this.#fail(error);
      }
      await sleepUnlessAborted(clock, Math.max(0, beganAt + ROUND_MS - clock.monotonicNow()), stop);
    }
  }

  /**
   * Stores what the cluster has committed, and starts a base or an expiry if one is due. Returns false if another
   * archiver has written a segment first.
   */
  async round(): Promise<boolean> {
    const { clock, signal } = this.#options;
    for (;;) {
      signal.throwIfAborted();
      const position = (this.#position ??= await this.#findPosition());
      if (position === null) continue;
      // This segment is left from a round in which the store has failed.
      if (position.next.bytes >= SEGMENT_BYTES && !(await this.#store(position))) return false;
      const askedAt = clock.monotonicNow();
      const page = await this.#log.read(this.#requestFor(position.next, askedAt));
      this.#noteJump(position.next, page.now, askedAt);
      const outcome = await this.#take(position, page);
      if (outcome === 'overtaken') return false;
      const { last, bytes, isIdle } = position.next;
      const isAtEnd = last >= page.applied;
      if (outcome === 'left' || (!isAtEnd && bytes < SEGMENT_BYTES)) continue;
      const answersRival = page.now >= this.#rival.answerAt;
      if (!(isAtEnd && isIdle && !answersRival) && !(await this.#store(position))) return false;
      if (answersRival) this.#rival.answerAt = Infinity;
      this.#startTasks(position, page.now);
      if (!isAtEnd) continue;
      this.#noteComplete(position, askedAt);
      return true;
    }
  }

  /** Whether the archive has a base from which its end can be restored. */
  get hasBase(): boolean {
    return this.#position?.bases.covers(this.#position.next.head) === true;
  }

  /** Resolves when no base and no expiry is in progress. */
  async settled(): Promise<void> {
    await Promise.all([this.#base.settled(), this.#expiry.settled()]);
  }

  close(): void {
    this.#log.close();
  }

  #requestFor(next: NextSegment, now: number): LogRequest {
    const behind = this.#completeAt === null ? {} : { behindMs: Math.round(now - this.#completeAt) };
    return { after: next.last, archive: this.#id, stored: next.head.last, ...behind };
  }

  /** Adds a page to the next segment. The result is `left` if the page is not from the log of this line. */
  async #take(position: Position, page: LogPage): Promise<'taken' | 'overtaken' | 'left'> {
    const { entries } = page;
    if (!position.next.isContinuedBy(page)) {
      // These entries were committed, and they are the last that is known of this line.
      if (!position.next.isIdle && !(await this.#store(position))) return 'overtaken';
      if (page.identity === position.next.head.identity) this.#abandonedLine = position.line.number;
      this.#position = null;
      return 'left';
    }
    if (page.isCompacted) return (await this.#recordGap(position, page)) ? 'taken' : 'overtaken';
    const firstSecond = entries?.isExact === true ? entries.times[0]?.second : undefined;
    if (!(await this.#checkClock(position, firstSecond ?? Infinity))) return 'overtaken';
    if (entries !== null) position.next.addEntries(entries);
    if (position.next.last < page.applied) return 'taken';
    if (!(await this.#checkClock(position, page.now))) return 'overtaken';
    position.next.addEnd(page);
    return 'taken';
  }

  #noteJump(next: NextSegment, now: number, askedAt: number): void {
    const before = this.#lastSeen;
    this.#lastSeen = { now, askedAt };
    if (before === null) return;
    const passed = Math.ceil((this.#options.clock.monotonicNow() - before.askedAt) / 1_000) + 1;
    if (now - before.now > passed + JUMP_SECONDS) next.addJump(before.now + passed + 1, now - passed - 1);
  }

  /** Begins a new run if the leader's clock has gone back to `second`. Returns false if another archiver was first. */
  async #checkClock(position: Position, second: number): Promise<boolean> {
    const { until } = position.next;
    if (second >= until) return true;
    if (!(await this.#store(position))) return false;
    if (!(await this.#write(position, firstOfClock(position.next.head, second), []))) return false;
    this.#options.onEvent({ type: 'clock', from: until, to: second });
    return true;
  }

  async #recordGap(position: Position, page: LogPage): Promise<boolean> {
    if (!(await this.#store(position))) return false;
    const { head } = position.next;
    if (!(await this.#write(position, firstOfLog(page, head.number + 1, head), []))) return false;
    this.#isCurrent = false;
    const line = position.line.location;
    this.#options.onEvent({ type: 'gap', line, after: head.reached.revision, before: page.revision });
    return true;
  }

  #store(position: Position): Promise<boolean> {
    return this.#write(position, position.next.header, position.next.data);
  }

  /** Writes the next segment. If the archive has changed meanwhile, moves to its end instead, and returns false. */
  async #write(position: Position, header: SegmentHeader, data: readonly Buffer[]): Promise<boolean> {
    const { store, codec } = this.#options.archive;
    const { line } = position;
    // An archiver that was paused for days must not fill the place of a segment that has expired.
    const isNext = await store.has(line.segmentName(header.number - 1));
    if (isNext && (await store.create(line.segmentName(header.number), codec.encode(header, data)))) {
      position.next = new NextSegment(header);
      return true;
    }
    let last = header.number;
    while (isNext && last < header.number + MAX_PROBES && (await store.has(line.segmentName(last + 1))))
      last++;
    const winner =
      isNext && last < header.number + MAX_PROBES ? await line.segment(last, header.identity) : null;
    if (winner !== null && 'header' in winner) position.next = new NextSegment(winner.header);
    else this.#position = null;
    // The winner may be this very write, if its answer was lost and the request was repeated.
    return isDeepStrictEqual(this.#position?.next.head, header);
  }

  /** Finds the end of the cluster's line, or starts a line. Returns null if another archiver was first. */
  async #findPosition(): Promise<Position | null> {
    const { archive, onEvent } = this.#options;
    const lines = await archive.lines();
    const page = await this.#log.read({});
    let [free, wentBack] = [1, false];
    for (const line of lines.toReversed()) {
      const bases = await line.bases();
      const last = await line.lastSegment(bases);
      if (last >= 0) free = Math.max(free, line.number + 1);
      const head = await line.headerUpTo(last, bases[0]?.segment ?? 0);
      if (head?.identity !== page.identity) continue;
      wentBack = line.number <= this.#abandonedLine;
      if (wentBack) break;
      if (head.number === last) return await this.#resume(line, head);
      onEvent({
        type: 'damage',
        damage: `the last segment of ${line.location} is damaged, so a gap follows it`,
      });
      // The damaged segments may have had entries that were committed after the first request.
      const later = await this.#log.read({});
      return later.identity === page.identity
        ? await this.#begin(line, firstOfLog(later, last + 1, head))
        : null;
    }
    const start = { isSuccessor: page.isSuccessor && !wentBack, began: page.now + 1, weight: 0 };
    const position = await this.#begin(archive.line(free), firstOfLog(page, 0, start));
    if (position !== null)
      onEvent({ type: 'line', line: position.line.location, cluster: page.cluster, wentBack });
    return position;
  }

  async #begin(line: Line, first: SegmentHeader): Promise<Position | null> {
    const { store, codec } = this.#options.archive;
    const isFirst = await store.create(line.segmentName(first.number), codec.encode(first, []));
    return isFirst ? await this.#resume(line, first) : null;
  }

  async #resume(line: Line, head: SegmentHeader): Promise<Position> {
    const { store } = this.#options.archive;
    // Writing a segment again, unchanged, shows at once whether writing is allowed, and whether the condition is honoured.
    const name = line.segmentName(head.number);
    const bytes = this.#hasStarted ? null : await store.read(name);
    if (bytes !== null && (await store.create(name, bytes)))
      throw new BackupError(
        'this object store ignores conditional writes (If-None-Match), without which archivers could overwrite segments',
      );
    this.#hasStarted = true;
    this.#isCurrent = false;
    const onDamage = (damage: string): void => this.#options.onEvent({ type: 'damage', damage });
    const bases = new BaseKeeper(line, { ...this.#options, api: () => this.#api, onDamage });
    return { line, bases, next: new NextSegment(head) };
  }

  #startTasks(position: Position, now: number): void {
    const { line, bases } = position;
    const { head } = position.next;
    const { archive, retainMs, wallNow, signal, onEvent } = this.#options;
    if (bases.hasWork(head, now))
      this.#base.start(async () => {
        // While the cluster is idle, no write would notice that the archive's end is gone.
        const end = await line.segment(head.number);
        if ('damage' in end) {
          if (this.#position === position) this.#position = null;
          return onEvent({ type: 'damage', damage: end.damage });
        }
        const base = await bases.take(head, now);
        if (base !== null) onEvent({ type: 'base', line: line.location, revision: base.revision });
        await this.#lookForRival(line, now);
      });
    this.#expiry.start(async () => {
      const retention = { retainMs, nowSecond: now, nowMs: wallNow() };
      for (const damage of await expire(archive, retention, signal)) onEvent({ type: 'damage', damage });
    });
  }

  /**
   * A later line normally means that this cluster has ended. If it has not, it stores a segment even while it is idle, so
   * that a restore sees that the two clusters have run side by side, and asks which one is meant.
   */
  async #lookForRival(own: Line, now: number): Promise<void> {
    const newest = (await this.#options.archive.lines()).at(-1);
    if (newest === undefined || newest.number <= Math.max(own.number, this.#rival.line)) return;
    // The segment must be later than the start of that line, even if the two leaders' clocks differ a little.
    this.#rival = { line: newest.number, answerAt: now + 5 };
    this.#options.onEvent({ type: 'shared', line: newest.location });
  }

  #noteComplete({ line, bases, next: { head } }: Position, askedAt: number): void {
    if (!bases.covers(head)) return;
    this.#completeAt = askedAt;
    if (this.#isCurrent) return;
    this.#isCurrent = true;
    const { cluster, reached } = head;
    this.#options.onEvent({ type: 'current', line: line.location, cluster, revision: reached.revision });
  }

  #fail(error: unknown): void {
    this.#isCurrent = false;
    if (this.#options.signal.aborted) return;
    this.#options.onEvent({ type: 'failure', error });
    try {
      this.#api = this.#newApi();
    } catch {
      // The certificates are being replaced. They are read again after the next failure.
    }
  }

  #newApi(): JsonApi {
    const { clientOptions, signal } = this.#options;
    return new JsonApi(resolveOptions(clientOptions()), signal, 'archives');
  }
}
