import { Confirmation } from './confirmation.ts';

/**
 * Some systems answer the first read of every key wrongly, and then repair the key. Once confirmations have taken
 * `afterMs` without another wrong answer, `enough` right answers suffice, so that the final reads of many keys still
 * finish.
 */
const TRUSTED = { afterMs: 30_000, enough: 5 };

interface Streak {
  readonly confirmation: Confirmation;
  length: number;
  latestMs?: number;
}

/** Tracks, by name, the reads that have had a wrong answer, until they have been right many times in a row. */
export class DoubtedReads {
  readonly #streaks = new Map<string, Streak>();
  /**
   * The time that was spent on confirmations since a read last relapsed from a right answer to a wrong answer. Time in
   * which several confirmations ran counts only once.
   */
  #spentMs = 0;
  #latestMs = -Infinity;

  has(read: string): boolean {
    return this.#streaks.has(read);
  }

  wasWrong(read: string): void {
    if (this.#streaks.get(read)?.latestMs !== undefined) this.#spentMs = 0;
    this.#streaks.set(read, { confirmation: new Confirmation(), length: 0 });
  }

  wasRight(read: string, timeMs: number): void {
    const streak = this.#streaks.get(read);
    if (streak === undefined) return;
    this.#spentMs += timeMs - Math.max(streak.latestMs ?? timeMs, this.#latestMs);
    this.#latestMs = streak.latestMs = timeMs;
    streak.confirmation.add(timeMs);
    const isTrusted = ++streak.length >= TRUSTED.enough && this.#spentMs >= TRUSTED.afterMs;
    if (isTrusted || streak.confirmation.isComplete) this.#streaks.delete(read);
  }
}
