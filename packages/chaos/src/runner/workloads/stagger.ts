import { SeededRandom } from '@seaworthy/core';

/** A process with shorter gaps than this makes up for such delays, or late timers alone would lower its rate. */
const SLACK_MS = 20;

/**
 * Schedules the operations of one process: open loop, with gaps from zero to twice the mean (Jepsen's
 * `stagger`). Operations that fall due while one is pending are skipped, not queued: a burst after every
 * stall would test the burst.
 */
export class Stagger {
  readonly #random: SeededRandom;
  readonly #meanMs: number;
  readonly #slackMs: number;
  #due: number;

  constructor(seed: number, operationsPerSecond: number, nowMs: number) {
    this.#random = new SeededRandom(seed);
    this.#meanMs = 1000 / operationsPerSecond;
    this.#slackMs = this.#meanMs < SLACK_MS ? SLACK_MS : 0;
    // The first operations of all processes spread over one gap.
    this.#due = nowMs + this.#random.fraction() * this.#meanMs;
  }

  /** Milliseconds to wait before the next operation, at `nowMs`; moves on to the one after it. */
  next(nowMs: number): number {
    const wait = Math.max(0, this.#due - nowMs);
    const gap = this.#random.fraction() * 2 * this.#meanMs;
    this.#due = Math.max(this.#due, nowMs - this.#slackMs) + gap;
    return wait;
  }
}
