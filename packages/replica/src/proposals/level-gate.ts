import type { Clock } from '@seaworthy/core';

import type { CallNode } from './types.ts';

/** A leader gets this long to raise the level before a command is refused for it. */
const GRACE_MS = 2_000;

/** Decides when a command whose level is not reached here is refused, so that neither lag nor a new leader is taken for an old member. */
export class LevelGate {
  readonly #node: CallNode;
  readonly #clock: Clock;
  /** When a read first succeeded under the present leader. */
  #leaderSince = Infinity;
  #term = 0;
  /** When the newest successful read began. */
  #readAt = -Infinity;
  #isReading = false;

  constructor(node: CallNode, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  /** Whether the local level is that of the cluster at `calledAt` or later, and the leader had time to raise it. If not, ask again. */
  isCurrent(calledAt: number): boolean {
    if (this.#readAt >= Math.max(calledAt, this.#leaderSince + GRACE_MS)) return true;
    if (!this.#isReading) this.#read();
    return false;
  }

  #read(): void {
    const begun = this.#clock.monotonicNow();
    this.#isReading = true;
    this.#node.read(({ ok }) => {
      this.#isReading = false;
      if (!ok) return;
      const { term } = this.#node.status();
      if (term !== this.#term) this.#leaderSince = this.#clock.monotonicNow();
      this.#term = term;
      this.#readAt = begun;
    });
  }
}
