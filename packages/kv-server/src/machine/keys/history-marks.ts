/**
 * The number of checkpoints in each retention period. History may be kept longer than configured by up to one interval
 * between checkpoints.
 */
const MARKS = 16;

/** At `time`, the store was at `revision`. */
export interface HistoryCheckpoint {
  readonly time: number;
  readonly revision: number;
}

/** Maps log time to revisions, approximately, for compaction by age. */
export class HistoryCheckpoints {
  #marks: HistoryCheckpoint[];
  /** Before this time, {@link advance} has nothing to do. */
  dueAt = 0;

  constructor(marks: readonly HistoryCheckpoint[] = []) {
    this.#marks = [...marks];
  }

  get all(): readonly HistoryCheckpoint[] {
    return this.#marks;
  }

  /** Advances to `now`. Returns the newest revision that is older than `maxAgeMs`; 0 if there is none. */
  advance(now: number, revision: number, maxAgeMs: number): number {
    const last = this.#marks.at(-1);
    if (last === undefined || now >= last.time + maxAgeMs / MARKS) this.#marks.push({ time: now, revision });
    let old = 0;
    while (this.#marks[0] !== undefined && now > this.#marks[0].time + maxAgeMs)
      old = (this.#marks.shift() as HistoryCheckpoint).revision;
    // Use the same floating-point sums as above, so that all replicas act at the same log time, including a replica
    // that was restored from a snapshot.
    const [oldest, newest] = [this.#marks[0], this.#marks.at(-1)];
    this.dueAt = Math.min((newest?.time ?? now) + maxAgeMs / MARKS, (oldest?.time ?? now) + maxAgeMs);
    return old;
  }
}
