import type { SeaworthyErrorCode } from '@seaworthy/client';

import type { LivenessCheck } from './liveness-check.ts';
import type { Violate } from './properties.ts';
import type { Change } from './store-client.ts';

/** A watch that was idle for longer than this may find that the revision from which it resumes has been compacted. */
const RECENT_MS = 120_000;
/** The client library gives up a watch that no server has served for this long. */
const MAX_SILENCE_MS = 30_000;

export interface WatchStart {
  readonly client: string;
  /** Whether the operator revokes this user's read permission from time to time. */
  readonly isGuest: boolean;
  readonly since: number;
  /** When the store was known to be at `since`. */
  readonly readAtMs: number;
}

/** What is known of one watch. */
export interface OpenWatch extends WatchStart {
  readonly delivered: Set<number>;
  /** The acknowledged changes that the watch has not delivered yet, by revision. */
  readonly owed: Map<number, Change>;
  last: number;
  isOfOldCluster: boolean;
  isOver: boolean;
}

/** Checks that every watch delivers all acknowledged writes, or ends for a valid reason. */
export class WatchCheck {
  readonly #deadlines: LivenessCheck;
  readonly #violate: Violate;
  readonly #open = new Set<OpenWatch>();
  /** The acknowledged changes of the current cluster. */
  #acknowledged: Change[] = [];
  #clusterBeganMs = 0;
  /** The highest revision that a client has tried to compact to. */
  #compactedTo = 0;
  /** The time since which guests have certainly lacked the right to read; null while they may have that right. */
  revokedAtMs: number | null = null;

  constructor(deadlines: LivenessCheck, violate: Violate) {
    this.#deadlines = deadlines;
    this.#violate = violate;
  }

  begin(start: WatchStart): OpenWatch {
    const watch: OpenWatch = {
      ...start,
      delivered: new Set(),
      owed: new Map(),
      last: start.since - 1,
      isOfOldCluster: false,
      isOver: false,
    };
    this.#open.add(watch);
    for (const change of this.#acknowledged) this.#expectDelivery(watch, change);
    return watch;
  }

  /**
   * Whether a watch must still deliver a change, or must still end. Its client must keep such a watch open, or a watch
   * that stays silent would go unnoticed.
   */
  isBehind({ owed, isOfOldCluster, isOver }: OpenWatch): boolean {
    return !isOver && (isOfOldCluster || owed.size > 0);
  }

  /** A write of the present cluster was acknowledged. */
  acknowledged(change: Change): void {
    this.#acknowledged.push(change);
    for (const watch of this.#open) this.#expectDelivery(watch, change);
  }

  /** A client is about to compact the history before `revision`. */
  compacting(revision: number): void {
    this.#compactedTo = Math.max(this.#compactedTo, revision);
  }

  /** `writtenAtMs`: when the write of the change began. */
  delivered(watch: OpenWatch, { revision, value }: Change, writtenAtMs: number): void {
    const { client, isGuest, isOfOldCluster, owed, last } = watch;
    if (revision <= last)
      this.#violate('watch-complete', `the watch of ${client} delivered revision ${revision} after ${last}`);
    if (isOfOldCluster && writtenAtMs > this.#clusterBeganMs)
      this.#violate(
        'new-cluster-noticed',
        `the watch of ${client} went on in the new cluster, with put ${value}`,
      );
    if (isGuest && writtenAtMs > (this.revokedAtMs ?? Infinity))
      this.#violate('watch-rights', `the watch of ${client} delivered put ${value} without the right to`);
    watch.last = revision;
    watch.delivered.add(revision);
    owed.delete(revision);
    for (const change of owed.values()) this.#checkSkip(watch, change);
  }

  /** `code` is null if the client itself ended the watch. */
  ended(watch: OpenWatch, code: SeaworthyErrorCode | null, nowMs: number): void {
    watch.isOver = true;
    this.#open.delete(watch);
    if (code !== null && !this.#hasReason(watch, code, nowMs))
      this.#violate(
        'watch-accepted',
        `the watch of ${watch.client} from revision ${watch.since}, which a read gave ${Math.round(nowMs - watch.readAtMs)} ms before, ended with ${code}`,
      );
  }

  onNewCluster(nowMs: number): void {
    this.#acknowledged = [];
    this.#clusterBeganMs = nowMs;
    // The new cluster has the permissions of some earlier time, so the guests may be allowed to read again.
    this.revokedAtMs = null;
    for (const watch of this.#open) {
      watch.isOfOldCluster = true;
      this.#deadlines.expect({
        property: 'new-cluster-noticed',
        failure: `the watch of ${watch.client} is of the old cluster and has not ended`,
        isMet: () => watch.isOver,
      });
    }
  }

  #hasReason(
    { isGuest, isOfOldCluster, readAtMs, last }: OpenWatch,
    code: SeaworthyErrorCode,
    nowMs: number,
  ): boolean {
    if (code === 'permission_denied') return isGuest;
    if (code === 'unavailable') return nowMs - readAtMs >= MAX_SILENCE_MS;
    return (
      code === 'compacted' && (isOfOldCluster || last + 1 < this.#compactedTo || nowMs - readAtMs > RECENT_MS)
    );
  }

  #expectDelivery(watch: OpenWatch, change: Change): void {
    const { revision, value } = change;
    if (watch.isOfOldCluster || revision < watch.since || watch.delivered.has(revision)) return;
    this.#checkSkip(watch, change);
    watch.owed.set(revision, change);
    this.#deadlines.expect({
      property: 'watch-not-silent',
      failure: `the watch of ${watch.client} has neither delivered put ${value} of revision ${revision} nor ended`,
      isMet: () => watch.isOver || !watch.owed.has(revision),
    });
  }

  #checkSkip({ client, last }: OpenWatch, { revision, value }: Change): void {
    if (revision < last)
      this.#violate(
        'watch-complete',
        `the watch of ${client} reached revision ${last} without put ${value} of revision ${revision}`,
      );
  }
}
