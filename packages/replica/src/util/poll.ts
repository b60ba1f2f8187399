import type { Cancel, Clock, RaftNode } from '@seaworthy/core';

import { alignedDelay } from './every.ts';

/**
 * A periodic check that keeps no timer while there is nothing to look for. The check first runs after one period, and
 * repeats for as long as it returns true. It also runs within one period of each `wake`.
 */
export class Poll {
  readonly #clock: Clock;
  readonly #periodMs: number;
  readonly #check: () => boolean;
  #cancel: Cancel | null = null;
  #unsubscribe: Cancel | null = null;
  #isStopped = false;

  constructor(clock: Clock, periodMs: number, check: () => boolean) {
    this.#clock = clock;
    this.#periodMs = periodMs;
    this.#check = check;
    this.#schedule(periodMs);
  }

  /**
   * Wakes the poll at each event of `node`. Events of type `progress` follow every write, so they wake it only if the
   * option `progress` is set.
   */
  follow(node: Pick<RaftNode<unknown>, 'subscribe'>, { progress }: { progress?: boolean } = {}): this {
    this.#unsubscribe = node.subscribe(({ type }) => {
      if (progress === true || type !== 'progress') this.wake();
    });
    return this;
  }

  /** Call when something has changed that the check reads. */
  wake(): void {
    if (this.#cancel !== null) return;
    this.#schedule(this.#periodMs - (Math.floor(this.#clock.monotonicNow()) % this.#periodMs));
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    this.#unsubscribe?.();
  }

  #schedule(delayMs: number): void {
    if (!this.#isStopped) this.#cancel ??= this.#clock.schedule(delayMs, () => this.#poll());
  }

  #poll(): void {
    this.#cancel = null;
    // If the check throws, it has not finished its work, so it is scheduled again.
    let isNeeded = true;
    try {
      isNeeded = this.#check();
    } finally {
      if (isNeeded) this.#schedule(alignedDelay(this.#clock, this.#periodMs));
    }
  }
}
