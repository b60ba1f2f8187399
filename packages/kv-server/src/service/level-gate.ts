import type { ErrorReply } from '@seaworthy/client/wire';
import type { Cancel, Clock } from '@seaworthy/core';

import { SERVING_LEVEL } from '../machine/entries/level.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import { refusal } from './refusals.ts';

/** A leader needs a few round trips to raise the level. If it takes this long, the client should try another node. */
const MAX_WAIT_MS = 2_000;

const LEVEL_TOO_LOW: ErrorReply = refusal(
  'upgrade_incomplete',
  `the cluster has not reached feature level ${SERVING_LEVEL} yet; if this lasts, upgrade all of its members`,
);

export interface LevelGateOptions {
  readonly clock: Clock;
  readonly stateMachine: Pick<KvStateMachine, 'level' | 'onLevel'>;
  /** The refusal for requests while there is no leader that could raise the level; null if there is a leader. */
  readonly whyLeaderless: () => ErrorReply | null;
  /** Runs the waiting requests in such a way that they keep their order. */
  readonly inOrder: (run: () => void) => void;
}

/**
 * Keeps requests back while the cluster is below {@link SERVING_LEVEL}, so that the rest of the service can rely on
 * every feature of that level. A new cluster starts at level 1, and old data may be at any level. The leader raises the
 * level right after its election, so requests wait for that. Callers that never retry then do not notice the gate.
 */
export class LevelGate {
  readonly #options: LevelGateOptions;
  readonly #waiting: ((why: ErrorReply | null) => void)[] = [];
  #cancel: Cancel = () => undefined;

  constructor(options: LevelGateOptions) {
    this.#options = options;
    // Deferred, because the level rises while the state machine is applying entries.
    options.stateMachine.onLevel = () => {
      if (this.#waiting.length > 0 && this.#isReached) options.clock.defer(() => this.release(null));
    };
  }

  /** The number of requests that are waiting. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** The gate stays closed until the waiting requests have run, so that no later request overtakes them. */
  get isOpen(): boolean {
    return this.#isReached && this.#waiting.length === 0;
  }

  get #isReached(): boolean {
    return this.#options.stateMachine.level >= SERVING_LEVEL;
  }

  /** The retryable refusal for a request that cannot wait, or null if the level has been reached. */
  whyRefused(): ErrorReply | null {
    return this.#isReached ? null : (this.#options.whyLeaderless() ?? LEVEL_TOO_LOW);
  }

  /** Calls `done` with null once the gate is open, or with a retryable refusal if it does not open soon. */
  pass(done: (why: ErrorReply | null) => void): void {
    if (this.isOpen) return done(null);
    const leaderless = this.#options.whyLeaderless();
    if (leaderless !== null) return done(leaderless);
    if (this.#waiting.push(done) === 1)
      this.#cancel = this.#options.clock.schedule(MAX_WAIT_MS, () => this.release(this.whyRefused()));
  }

  /** Ends the wait of all requests. They are refused with `why`, or run if it is null. */
  release(why: ErrorReply | null): void {
    if (this.#waiting.length === 0) return;
    this.#cancel();
    this.#options.inOrder(() => {
      for (const done of this.#waiting.splice(0)) done(why);
    });
  }
}
