/*
 * A watch that was accepted must get its changes, even if a compaction happens before its turn to read. That can easily
 * happen, because thousands of watches resume at once after a failover. A compaction only marks changes as forgotten,
 * so this replica can delay freeing them until its watches have read them. New reads and watches of those revisions are
 * refused, as on every other replica. The delay is limited in bytes and in time, so a slow reader cannot fill the
 * memory.
 */
import type { Cancel, Clock } from '@seaworthy/core';

import type { WatchHold } from '../../machine/keys/watch-hold.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';

/** How long compacted changes are kept for a watch that reads none of them. */
export const MAX_HOLD_MS = 60_000;
const REVIEW_MS = 250;

interface Reader {
  /** The first revision whose changes the reader has not received yet. */
  readonly since: number;
}

/**
 * The position of an accepted watch while the watch is not open in the service, which is the case before it opens and
 * between two polls. The cursor's owner passes it with each request, and closes it when the watch ends.
 */
export class WatchCursor implements Reader {
  /** Infinity until the service has accepted the watch. */
  since = Infinity;
  #holds: HistoryHolds | null = null;
  #endPoll: (() => void) | null = null;
  #isClosed = false;

  /** Holds the changes from `since` on. */
  park(holds: HistoryHolds, since: number): void {
    if (this.#isClosed) return;
    this.since = since;
    (this.#holds = holds).add(this);
  }

  /**
   * Registers a poll, which is ended when the cursor is closed. Otherwise, the poll would keep the connection of a
   * departed client until the poll times out.
   */
  follow(endPoll: () => void): void {
    if (this.#isClosed) endPoll();
    else this.#endPoll = endPoll;
  }

  close(): void {
    this.#isClosed = true;
    this.#endPoll?.();
    this.#endPoll = null;
    this.#holds?.delete(this);
  }
}

/** Tracks the watches that still have changes to read, and the history that the store keeps for them. */
export class HistoryHolds implements WatchHold {
  /**
   * The compacted changes after this revision are kept. The value may be too low until the next review of the readers.
   */
  after = Infinity;
  maxBytes = 0;
  readonly #clock: Clock;
  readonly #machine: KvStateMachine;
  readonly #allowedBytes: () => number;
  readonly #beforeForget: (revision: number) => void;
  /** The readers, each with the time at which a review first found it lagging behind a compaction. */
  readonly #readers = new Map<Reader, number>();
  #cancelReview: Cancel | null = null;

  /**
   * `beforeForget` is called with the revision of a compaction, and may add the readers that the compaction would
   * affect.
   */
  constructor(
    clock: Clock,
    machine: KvStateMachine,
    allowedBytes: () => number,
    beforeForget: (revision: number) => void,
  ) {
    this.#beforeForget = beforeForget;
    this.#clock = clock;
    this.#machine = machine;
    this.#allowedBytes = allowedBytes;
    machine.store.watchHold = this;
  }

  add(reader: Reader): void {
    this.#readers.set(reader, Infinity);
    this.after = Math.min(this.after, reader.since - 1);
    this.#reviewIfHolding(this.#machine.store.changesAfter);
  }

  delete(reader: Reader): void {
    if (this.#readers.delete(reader) && this.#readers.size === 0) this.after = Infinity;
  }

  onForget(revision: number): void {
    this.#beforeForget(revision);
    this.#reviewIfHolding(revision);
  }

  /**
   * Schedules a review of the readers if history is being held. The review is left to a timer, because the store may
   * compact at every write.
   */
  #reviewIfHolding(compacted: number): void {
    if (this.after >= compacted || this.#cancelReview !== null) return;
    this.maxBytes = this.#allowedBytes();
    this.#cancelReview = this.#clock.schedule(REVIEW_MS, () => this.#review());
  }

  close(): void {
    this.#cancelReview?.();
    this.#cancelReview = null;
    this.#readers.clear();
    this.after = Infinity;
  }

  #review(): void {
    const { store } = this.#machine;
    const now = this.#clock.monotonicNow();
    this.after = Infinity;
    for (const [reader, heldAt] of this.#readers) {
      if (now - heldAt >= MAX_HOLD_MS || !store.keepsChangesFrom(reader.since)) {
        this.#readers.delete(reader);
        continue;
      }
      if (heldAt === Infinity && reader.since <= store.changesAfter) this.#readers.set(reader, now);
      this.after = Math.min(this.after, reader.since - 1);
    }
    this.#cancelReview = null;
    this.#reviewIfHolding(store.changesAfter);
  }
}
