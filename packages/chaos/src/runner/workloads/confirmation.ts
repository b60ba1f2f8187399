/**
 * How many right answers in a row confirm a read, once the repetitions have taken `afterMs`. The numbers fall with
 * time, so that slow reads and the reads of many keys still finish. `doubted` applies to a read that has had a wrong
 * answer. If one read in five goes to a replica that lacks a write, the chance that 50 reads all miss it is 1 in 70,000.
 */
const ENOUGH = [
  { afterMs: 30_000, usual: 2, doubted: 5 },
  { afterMs: 15_000, usual: 5, doubted: 15 },
  { afterMs: 1000, usual: 5, doubted: 50 },
  { afterMs: 0, usual: 10, doubted: 50 },
] as const;

/** The pause before a right answer is asked for again. */
export const REPEAT_MS = 50;
/** How long a system may refuse to repeat an answer. Rate limits commonly count the requests of one minute. */
export const RATE_LIMIT_MS = 65_000;

interface Streak {
  readonly kind: 'usual' | 'doubted';
  length: number;
  latestMs?: number;
}

/**
 * Counts the consecutive right answers of each read, by its name. An API may spread its reads over replicas, so a
 * single right answer does not show that every replica has the data.
 */
export class Confirmation {
  readonly #streaks = new Map<string, Streak>();
  /**
   * The time that was spent on repetitions since a wrong answer last followed a right one. Time in which several reads
   * were repeated counts only once.
   */
  #spentMs = 0;
  #latestMs = -Infinity;

  /** Whether the read has been answered, but not yet rightly often enough. */
  needsMore(read: string): boolean {
    const streak = this.#streaks.get(read);
    const enough = ENOUGH.find(({ afterMs }) => this.#spentMs >= afterMs) ?? ENOUGH[3];
    return streak !== undefined && streak.length < enough[streak.kind];
  }

  wasWrong(read: string): void {
    if (this.#streaks.get(read)?.latestMs !== undefined) this.#spentMs = 0;
    this.#streaks.set(read, { kind: 'doubted', length: 0 });
  }

  wasRight(read: string, timeMs: number): void {
    const streak = this.#streaks.get(read) ?? { kind: 'usual', length: 0 };
    this.#streaks.set(read, streak);
    this.#spentMs += timeMs - Math.max(streak.latestMs ?? timeMs, this.#latestMs);
    this.#latestMs = streak.latestMs = timeMs;
    streak.length++;
  }
}
