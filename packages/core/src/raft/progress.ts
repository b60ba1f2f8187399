import { LogRetention } from './log-retention.ts';
import { logIndex, type LogIndex } from './types.ts';

interface Inflight {
  readonly last: number;
  readonly bytes: number;
  /** The leader's tick at which the append was sent. */
  readonly sentAt: number;
  /** Whether the append told the follower of a new commit index. */
  readonly tellsCommit: boolean;
}

/** How long a round trip to a follower takes. `unsure` means that more round trips must be timed. */
export type Distance = 'near' | 'far' | 'unsure';

/**
 * What a leader knows of one follower's log. The state determines how the leader sends to that follower:
 *
 * - `probe`: the leader does not know up to where the logs agree. It sends one append at a time and waits for the
 *   answer.
 * - `replicate`: the logs agree up to `match`. Appends are sent without waiting for answers, within limits.
 * - `snapshot`: the entries that the follower needs have been compacted. No appends are sent until the transfer of a
 *   snapshot has succeeded or failed.
 */
export class Progress {
  state: 'probe' | 'replicate' | 'snapshot' = 'probe';
  /** The follower's durable log agrees with the leader's up to here. Never decreases within a term. */
  match: LogIndex = logIndex(0);
  /** The next entry to send. Always greater than `match`. */
  next: number;
  /** The newest read round that the follower has confirmed. */
  round = 0;
  /** Whether the follower ever answered this leader. */
  heard = false;
  /** Ticks since the follower's last answer, or since this leader began to wait for one. */
  silentTicks = 0;
  /** The leader's tick when it sent the last heartbeat, or the last append that served as one. */
  heartbeatAt = 0;
  /** The read round of the last heartbeat. */
  sentRound = 0;
  /** The highest commit index that the follower was sent. */
  sentCommit = 0;
  /** Null if the cluster does not use early commits, for which alone the distance matters. */
  distance: Distance | null = null;
  /** The leader's tick at which the follower last said that its clients wait for every commit. */
  watchedAt = -Infinity;
  /** The highest index that the follower was allowed to commit early. */
  announced = 0;
  /**
   * The last entry for which a write, read or watch of this follower's clients waits. The follower is told at once when it
   * commits.
   */
  awaitedThrough = 0;
  /**
   * The number of ticks since the follower stopped being a member; null while it is a member. The leader keeps telling
   * it of its removal for a while, and then forgets it.
   */
  leavingTicks: number | null = null;
  /**
   * In `probe`: whether an append is in flight. The leader then waits for the answer to that append, or to the next
   * heartbeat.
   */
  probing = false;
  /**
   * The first index of the entries that are being read from the store for this follower, because they are no longer in
   * memory. Null if no read is in progress.
   */
  loading: number | null = null;
  /** Set from the sending of a snapshot until the follower has caught up, or has proved too slow. */
  retention: LogRetention | null = null;
  #inflight: Inflight[] = [];
  #inflightBytes = 0;

  constructor(next: number) {
    this.next = next;
  }

  becomeProbe(next: number): void {
    this.state = 'probe';
    // The commit index that was sent may have been lost.
    this.sentCommit = 0;
    this.announced = 0;
    this.next = Math.max(next, this.match + 1);
    this.probing = false;
    this.#clearInflight();
  }

  becomeReplicate(): void {
    this.state = 'replicate';
    this.next = Math.max(this.next, this.match + 1);
    this.probing = false;
    this.#clearInflight();
  }

  /** `index` is the index of the leader's newest snapshot. */
  becomeSnapshot(index: number): void {
    this.retention = new LogRetention(index);
    this.state = 'snapshot';
    this.probing = false;
    this.#clearInflight();
  }

  /** Records that the follower holds everything up to `index`. Returns whether that is new information. */
  acknowledge(index: LogIndex): boolean {
    while (this.#inflight[0] !== undefined && this.#inflight[0].last <= index) {
      const { bytes, sentAt, tellsCommit } = this.#inflight.shift() as Inflight;
      this.#inflightBytes -= bytes;
      // An append counts as a heartbeat only once it is answered, because the leader must still hear from a follower
      // with a slow disk. An append that announces no new commit, such as the append for a single write, never counts.
      // It would postpone the heartbeat that announces that write's commit.
      if (tellsCommit && !this.#needsTiming) this.heartbeatAt = Math.max(this.heartbeatAt, sentAt);
    }
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    return true;
  }

  sent(last: LogIndex, bytes: number, sentAt: number, commit: LogIndex): void {
    const told = Math.min(commit, last);
    this.next = last + 1;
    this.#inflight.push({ last, bytes, sentAt, tellsCommit: told > this.sentCommit });
    this.sentCommit = Math.max(this.sentCommit, told);
    this.#inflightBytes += bytes;
  }

  get inflightBytes(): number {
    return this.#inflightBytes;
  }

  /** Whether an append that was sent at `tick` or before is still not acknowledged. */
  isStalledSince(tick: number): boolean {
    return (this.#inflight[0]?.sentAt ?? Infinity) <= tick;
  }

  isPaused(maxAppends: number, maxBytes: number): boolean {
    switch (this.state) {
      case 'probe':
        return this.probing;
      case 'replicate':
        return this.#inflight.length >= maxAppends || this.#inflightBytes >= maxBytes;
      case 'snapshot':
        return true;
    }
  }

  /** Only real heartbeats are timed. One quick round trip proves that a follower is near, and then none are needed. */
  get #needsTiming(): boolean {
    return this.distance === 'far' || this.distance === 'unsure';
  }

  #clearInflight(): void {
    this.#inflight = [];
    this.#inflightBytes = 0;
  }
}
