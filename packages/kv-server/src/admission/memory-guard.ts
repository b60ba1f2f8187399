import type { Cancel, Clock } from '@seaworthy/core';
import { every } from '@seaworthy/replica/internal';

import { Headroom } from './headroom.ts';
import { UnsentAnswers } from './unsent-answers.ts';

/** Reading the memory of the process costs as much as several writes, so a reading counts for this long. */
const SAMPLE_MS = 10;
/** Between two checks of the memory while long answers are being sent. */
const CHECK_MS = 100;
/** An answer is ended only after so many bytes were written beside it, or after so long. Until then it keeps little alive. */
const GRACE_BYTES = 8 * 1_048_576;
const GRACE_MS = 60_000;
/** While a snapshot is written, the log may grow at full speed by this share of the store, or by so many bytes. */
const SNAPSHOT_LEAD_SHARE = 1 / 4;
const MIN_SNAPSHOT_LEAD_BYTES = 32 * 1_048_576;

export interface MemoryGuardOptions {
  readonly clock: Clock;
  readonly headroom?: Headroom | undefined;
  readonly stateMachine: { readonly heldBytes: number; readonly appliedBytes: number };
}

/**
 * Bounds the memory of overwritten values that snapshots and long answers still refer to. It slows the writes while memory
 * is short or a snapshot lags, and ends the oldest answers once memory is exhausted.
 */
export class MemoryGuard {
  readonly unsent: UnsentAnswers;
  readonly #clock: Clock;
  readonly #headroom: Headroom;
  readonly #machine: MemoryGuardOptions['stateMachine'];
  /** How to end each long answer, the oldest first. */
  readonly #answers = new Map<() => void, { readonly at: number; readonly appliedBytes: number }>();
  #cancelCheck: Cancel = () => undefined;
  #sampledAt = -Infinity;
  #isNearLimit = false;
  #maxAppliedBytes = Infinity;

  constructor({ clock, headroom = new Headroom(), stateMachine }: MemoryGuardOptions) {
    this.#clock = clock;
    this.#headroom = headroom;
    this.#machine = stateMachine;
    this.unsent = new UnsentAnswers(clock, headroom, stateMachine);
  }

  /** Whether there is memory for writes that copy so many stored bytes, into their answers or otherwise. */
  admitsCopies(bytes: number): boolean {
    return this.#headroom.admitsAnswer(bytes, this.#machine);
  }

  /** Whether writes should enter the log one batch at a time. They never stop, so that clients can still delete. */
  get slowsWrites(): boolean {
    if (this.#machine.appliedBytes > this.#maxAppliedBytes) return true;
    const now = this.#clock.monotonicNow();
    if (now >= this.#sampledAt + SAMPLE_MS)
      [this.#sampledAt, this.#isNearLimit] = [now, this.#headroom.isNearLimit];
    return this.#isNearLimit;
  }

  /** The node's `wrapSnapshot`. */
  readonly paceSnapshot = async (take: () => Promise<void>): Promise<void> => {
    const { appliedBytes, heldBytes } = this.#machine;
    this.#maxAppliedBytes = appliedBytes + Math.max(MIN_SNAPSHOT_LEAD_BYTES, heldBytes * SNAPSHOT_LEAD_SHARE);
    await take().finally(() => (this.#maxAppliedBytes = Infinity));
  };

  /** Until the returned function is called, calls `end` if the memory of a long answer is needed. */
  watchAnswer(end: () => void): Cancel {
    if (this.#answers.size === 0) this.#cancelCheck = every(this.#clock, CHECK_MS, () => this.#check());
    this.#answers.set(end, { at: this.#clock.monotonicNow(), appliedBytes: this.#machine.appliedBytes });
    return () => this.#forget(end);
  }

  #forget(end: () => void): void {
    if (this.#answers.delete(end) && this.#answers.size === 0) this.#cancelCheck();
  }

  #check(): void {
    if (!this.#headroom.isExhaustedBeside(this.#machine.heldBytes)) return;
    for (const [end, { at, appliedBytes }] of [...this.#answers].slice(
      0,
      Math.ceil(this.#answers.size / 4),
    )) {
      if (
        this.#clock.monotonicNow() < at + GRACE_MS &&
        this.#machine.appliedBytes < appliedBytes + GRACE_BYTES
      )
        return;
      this.#forget(end);
      end();
    }
  }
}
