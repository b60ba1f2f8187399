import { SeededRandom } from '@seaworthy/core/internal';

/**
 * If a process's gaps are shorter than this, the process catches up after delays of up to this length. Otherwise late
 * timers would lower its rate.
 */
const SLACK_MS = 20;

/** For `ms` of every period, all processes begin their operations at the same moments. */
const BURSTS = { ms: 1000, periodMs: 4000 };

/**
 * Schedules the operations of one process in an open loop, with gaps from zero to twice the mean (Jepsen's `stagger`).
 * Operations that fall due while another is pending are skipped rather than queued, since otherwise every stall would
 * be followed by a burst. On a fast system, operations scheduled in this way seldom overlap. So if `burstsFrom` is
 * given, which is a time that all processes share, the processes start their operations together during a part of each
 * period. The rate stays the same.
 */
export class Stagger {
  readonly #random: SeededRandom;
  readonly #meanMs: number;
  readonly #slackMs: number;
  readonly #burstsFrom: number | undefined;
  #due: number;

  constructor(seed: number, operationsPerSecond: number, nowMs: number, burstsFrom?: number) {
    this.#burstsFrom = burstsFrom;
    this.#random = new SeededRandom(seed);
    this.#meanMs = 1000 / operationsPerSecond;
    this.#slackMs = this.#meanMs < SLACK_MS ? SLACK_MS : 0;
    // Spread the first operations of all processes over one mean gap.
    this.#due = nowMs + this.#random.fraction() * this.#meanMs;
  }

  /**
   * Returns how many milliseconds after `nowMs` the next operation is due. It also schedules the operation after that,
   * at `factor` times the usual rate.
   */
  next(nowMs: number, factor = 1): number {
    const wait = Math.max(0, this.#due - nowMs);
    const gap = this.#random.fraction() * 2 * this.#meanMs;
    const begin = Math.max(this.#due, nowMs - this.#slackMs);
    this.#due = factor > 1 ? begin + gap / factor : (this.#nextBurst(begin) ?? begin + gap);
    return wait;
  }

  /**
   * The time of the next burst. Undefined outside the part of the period that has bursts. Also undefined if the rate is
   * so high that processes hardly wait, or so low that they seldom act.
   */
  #nextBurst(afterMs: number): number | undefined {
    if (this.#burstsFrom === undefined || this.#slackMs > 0 || this.#meanMs > BURSTS.ms / 2) return undefined;
    const sinceMs = afterMs - this.#burstsFrom;
    if (sinceMs % BURSTS.periodMs < BURSTS.periodMs - BURSTS.ms) return undefined;
    return this.#burstsFrom + (Math.round(sinceMs / this.#meanMs) + 1) * this.#meanMs;
  }
}
