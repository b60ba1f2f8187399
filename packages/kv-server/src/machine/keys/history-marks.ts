/** Marks that a span of history is cut into: so much longer than asked for may it be kept. */
const MARKS = 16;

/** At `time`, the store was at `revision`. */
export interface HistoryCheckpoint {
  readonly time: number;
  readonly revision: number;
}

/** Remembers about when revisions came to be, in log time, so that history can end by its age. */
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

  /** It is `now`. Returns the newest revision that is older than `maxAgeMs`; 0 if there is none. */
  advance(now: number, revision: number, maxAgeMs: number): number {
    const last = this.#marks.at(-1);
    if (last === undefined || now >= last.time + maxAgeMs / MARKS) this.#marks.push({ time: now, revision });
    let old = 0;
    while (this.#marks[0] !== undefined && now > this.#marks[0].time + maxAgeMs)
      old = (this.#marks.shift() as HistoryCheckpoint).revision;
    // In the very sums that were compared above: replicas must do the same at the same time, also those that come back.
    const [oldest, newest] = [this.#marks[0], this.#marks.at(-1)];
    this.dueAt = Math.min((newest?.time ?? now) + maxAgeMs / MARKS, (oldest?.time ?? now) + maxAgeMs);
    return old;
  }
}
