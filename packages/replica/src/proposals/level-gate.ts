import type { Clock } from '@seaworthy/core';

import type { CallNode } from './types.ts';

/** The time that a leader gets to raise the level before commands that need the higher level are refused. */
const GRACE_MS = 2_000;

/**
 * Decides when to refuse a command that needs a higher level than this member has applied. The level may be low merely
 * because this member lags or the leader is new, and that must not be mistaken for a member that runs an old release.
 */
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

  /**
   * Whether the local level is at least as recent as the cluster's level at `calledAt`, and the leader has had time to
   * raise it. If not, the caller should ask again later.
   */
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
