import type { Cancel, Clock } from '@seaworthy/core';

const CHECK_MS = 1_000;
/**
 * A follower is stalled after this many checks in a row without applying an entry or confirming that it is
 * current.
 */
const STALLED_CHECKS = 5;

export interface StallDetectorOptions {
  readonly clock: Clock;
  /** The index up to which this node has applied the log. */
  readonly applied: () => number;
  /**
   * Calls `done` with true once this node has applied all entries that the leader had committed (ReadIndex, thesis
   * §6.4).
   */
  readonly catchUp: (done: (hasCaughtUp: boolean) => void) => void;
  /** Whether any watch depends on the result. If none does, the node sends no requests to the leader. */
  readonly isNeeded: () => boolean;
  readonly onChange: (isStalled: boolean) => void;
}

/**
 * Detects that a follower has stalled. A follower may receive heartbeats and yet apply nothing, because its disk is
 * full or its own messages are lost. To a watch, that looks like a store without writes. Only the leader's commit index
 * can distinguish the two cases.
 */
export class StallDetector {
  readonly #options: StallDetectorOptions;
  #cancel: Cancel | null = null;
  #applied = 0;
  #idleChecks = 0;
  #isCatchingUp = false;

  constructor(options: StallDetectorOptions) {
    this.#options = options;
  }

  /** Starts periodic checks, which continue for as long as a watch needs them or the node is stalled. */
  start(): void {
    this.#cancel ??= this.#options.clock.schedule(CHECK_MS, () => this.#check());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  #check(): void {
    const { applied, isNeeded, onChange } = this.#options;
    this.#cancel = null;
    const before = this.#applied;
    this.#applied = applied();
    if (this.#applied > before) this.#onProgress();
    else {
      if (++this.#idleChecks === STALLED_CHECKS) onChange(true);
      this.#catchUp();
    }
    if (this.#idleChecks > 0 || isNeeded()) this.start();
  }

  #catchUp(): void {
    if (this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    this.#options.catchUp((hasCaughtUp) => {
      this.#isCatchingUp = false;
      if (hasCaughtUp) this.#onProgress();
    });
  }

  #onProgress(): void {
    if (this.#idleChecks >= STALLED_CHECKS) this.#options.onChange(false);
    this.#idleChecks = 0;
  }
}
