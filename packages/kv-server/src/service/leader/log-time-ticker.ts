import type { Cancel, Clock } from '@seaworthy/core';

import type { KvStateMachine } from '../../machine/kv-state-machine.ts';

/** How often the log's time is looked after while a session lasts. */
const CHECKS_PER_SESSION = 4;
const MIN_CHECK_MS = 1_000;
const MAX_CHECK_MS = 3_600_000;
/** So late may a lease end. */
const LEASE_CHECK_MS = 100;
/** What has passed and is not in the log is lost with the leader: so much may a lease gain by that. */
const MAX_UNWRITTEN_MS = 2_000;
/** A token that a follower passes on begins at the newest time in the log: so much it may lose, and so late may any end. */
const TOKEN_UNWRITTEN_MS = 10_000;

export interface LogTimeTickerOptions {
  readonly clock: Clock;
  readonly stateMachine: KvStateMachine;
  /** The time that the next entry would have. */
  readonly now: () => number;
  /** Writes the time of now into the log, and nothing else. Calls `done` when it is there, or was refused. */
  readonly writeTime: (done: () => void) => void;
}

/**
 * Lets the log's time go on where no write brings it along: those that followers pass on carry none. Sessions and leases then end in
 * time, and no leader's time is ever far ahead of the log's, so that little of it is lost with the leader.
 */
export class LogTimeTicker {
  readonly #options: LogTimeTickerOptions;
  #cancelCheck: Cancel = () => undefined;
  #cancelLeaseCheck: Cancel = () => undefined;
  #seen = 0;
  /** Whether a time for leases is on its way. */
  #isWriting = false;

  constructor(options: LogTimeTickerOptions) {
    this.#options = options;
  }

  /** This node leads. */
  start(): void {
    this.stop();
    this.#isWriting = false;
    this.#checkSessions();
    this.#checkLeases();
  }

  stop(): void {
    this.#cancelCheck();
    this.#cancelLeaseCheck();
  }

  #checkSessions(): void {
    const { clock, stateMachine, writeTime } = this.#options;
    this.#seen = stateMachine.logTime;
    const checkMs = stateMachine.settings.sessionTtlMs / CHECKS_PER_SESSION;
    this.#cancelCheck = clock.schedule(Math.min(MAX_CHECK_MS, Math.max(MIN_CHECK_MS, checkMs)), () => {
      if (stateMachine.sessions > 0 && stateMachine.logTime === this.#seen) writeTime(() => undefined);
      this.#checkSessions();
    });
  }

  #checkLeases(): void {
    const { clock, stateMachine, now, writeTime } = this.#options;
    this.#cancelLeaseCheck = clock.schedule(LEASE_CHECK_MS, () => {
      const { dueAt, leases, logTime, access } = stateMachine;
      const forTokens = access.users.size === 0 ? Infinity : logTime + TOKEN_UNWRITTEN_MS;
      const writeAt = leases === 0 ? forTokens : Math.min(dueAt, logTime + MAX_UNWRITTEN_MS);
      if (writeAt <= now() && !this.#isWriting) {
        this.#isWriting = true;
        writeTime(() => (this.#isWriting = false));
      }
      this.#checkLeases();
    });
  }
}
