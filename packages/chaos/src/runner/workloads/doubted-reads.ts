import { Confirmation } from './confirmation.ts';

/**
 * Some systems answer every first read wrongly, and then repair it. Once confirmations have gone on for this long without a
 * relapse, this many right answers are enough, so that the final reads of many keys still end.
 */
const TRUSTED = { afterMs: 30_000, enough: 5 };

interface Streak {
  readonly confirmation: Confirmation;
  length: number;
  latestMs?: number;
}

/** The reads that have had a wrong answer, each by a name, until they have been right many times in a row. */
export class DoubtedReads {
  readonly #streaks = new Map<string, Streak>();
  /** The time that went into confirmations since the last relapse. Those that run together count once. */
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
