/**
 * Says when the entries from `index` up to the next mark were appended to a node's log, in whole seconds since 1970.
 * `isOwn` is true if the node appended them as the leader, which it does between a write's request and its answer. A
 * follower may receive an entry much later, so its time is only an upper bound.
 */
export type TimeMark = readonly [index: number, second: number, isOwn: boolean];

/** Enough for 18 hours in which every second has a write. The older half is dropped at this limit. */
const MAX_MARKS = 65_536;

/**
 * When a node appended its recent log entries. The log itself has no time of day, because the state machine must not
 * depend on one. These times are kept only in memory, until an archiver has asked for them.
 */
export class AppendTimes {
  #indexes: number[] = [];
  /** The second of each mark, negated unless the mark is the node's own. */
  #seconds: number[] = [];

  /** Records that the entries from `index` on were appended, in place of any that had those indexes. */
  add(index: number, second: number, isOwn: boolean): void {
    while ((this.#indexes.at(-1) ?? 0) >= index) {
      this.#indexes.pop();
      this.#seconds.pop();
    }
    const signed = isOwn ? second : -second;
    if (this.#seconds.at(-1) === signed) return;
    if (this.#indexes.length === MAX_MARKS) this.#drop(MAX_MARKS / 2);
    this.#indexes.push(index);
    this.#seconds.push(signed);
  }

  /** Forgets the times of the entries up to `index`. */
  forget(index: number): void {
    this.#drop(Math.max(0, this.#markOf(index + 1)));
  }

  /**
   * At most `limit` marks for the entries from `index` on. The first mark begins at `index`. An entry that is older than
   * all marks gets the oldest known time as its upper bound, or else `nowSecond`.
   */
  from(index: number, limit: number, nowSecond: number): TimeMark[] {
    const start = this.#markOf(index);
    const marks: TimeMark[] = start < 0 ? [[index, Math.abs(this.#seconds[0] ?? nowSecond), false]] : [];
    for (let at = Math.max(0, start); at < this.#indexes.length && marks.length < limit; at++) {
      const signed = this.#seconds[at] as number;
      marks.push([Math.max(index, this.#indexes[at] as number), Math.abs(signed), signed > 0]);
    }
    return marks;
  }

  /** The position of the mark that covers `index`, or -1. */
  #markOf(index: number): number {
    return this.#indexes.findLastIndex((first) => first <= index);
  }

  #drop(count: number): void {
    this.#indexes = this.#indexes.slice(count);
    this.#seconds = this.#seconds.slice(count);
  }
}
