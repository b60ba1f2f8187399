import type { Cancel, Clock } from '../ports/clock.ts';
import type { Role } from '../raft/types.ts';
import { ticksDue } from './settings.ts';

/** What the ticker needs of a node. */
export interface TickerHost {
  role(): Role;
  /** See `Raft.idleTicks`. */
  idleTicks(): number;
  tick(count: number, now: number): void;
}

/**
 * Converts elapsed time to ticks. A node sleeps through idle ticks, which only advance counters. It runs them when it
 * wakes or before its next input, so the protocol sees the same inputs in the same order as without sleeping.
 */
export class Ticker {
  readonly #clock: Clock;
  readonly #tickMs: number;
  readonly #host: TickerHost;
  #cancel: Cancel = () => undefined;
  #isStopped = false;
  /** When the last tick was due. */
  #since = 0;
  /** The number of ticks from `#since` until the timer fires; more than one while the node sleeps. */
  #span = 1;
  /**
   * Whether the process woke late. It then runs single ticks until one is on time, so that it reads its messages
   * between the ticks.
   */
  #isLate = false;

  constructor(clock: Clock, tickMs: number, host: TickerHost) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#host = host;
  }

  start(): void {
    this.#since = this.#clock.monotonicNow();
    this.#span = this.#nextSpan();
    this.#setTimer(this.#span * this.#tickMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  /** Runs the ticks that have passed while the node slept. */
  beforeInput(): void {
    if (this.#span === 1) return;
    const now = this.#clock.monotonicNow();
    const passed = Math.floor((now - this.#since) / this.#tickMs);
    if (passed >= this.#span) return this.#wake();
    if (passed <= 0) return;
    this.#since += passed * this.#tickMs;
    this.#span -= passed;
    this.#host.tick(passed, now);
  }

  /** Shortens or extends the sleep, because the input may have changed when the next work is due. */
  afterInput(): void {
    const span = this.#nextSpan();
    if (span === this.#span) return;
    const passedMs = this.#clock.monotonicNow() - this.#since;
    // An overdue tick must run first. Otherwise a stall before this input would count as silence after it.
    if (this.#span === 1 && passedMs >= this.#tickMs) return;
    this.#span = span;
    this.#setTimer(Math.max(0, span * this.#tickMs - passedMs));
  }

  #wake(): void {
    const now = this.#clock.monotonicNow();
    const passedMs = now - this.#since;
    // If the process wakes late, it may have been stalled for just as long before the timer was due, without reading
    // its leader's messages. So the delay is subtracted from the ticks to run.
    const late = Math.max(0, Math.floor(passedMs / this.#tickMs) - this.#span);
    const ticks = Math.max(this.#span - late, ticksDue(this.#host.role(), passedMs, this.#tickMs));
    this.#span = 1;
    this.#isLate = late > 0;
    this.#host.tick(ticks, now);
    this.start();
  }

  #nextSpan(): number {
    return this.#isLate ? 1 : this.#host.idleTicks() + 1;
  }

  #setTimer(delayMs: number): void {
    this.#cancel();
    if (!this.#isStopped) this.#cancel = this.#clock.schedule(delayMs, () => this.#wake());
  }
}
