import type { Cancel, Clock } from '@seaworthy/core';

import type { KvStateMachine } from '../../machine/kv-state-machine.ts';

/** Checks of the log time per session TTL. */
const CHECKS_PER_SESSION = 4;
const MIN_CHECK_MS = 1_000;
const MAX_CHECK_MS = 3_600_000;
/** The maximum delay of a lease's expiry. */
const LEASE_CHECK_MS = 100;
/**
 * Time that is not yet in the log is lost with the leader; this bounds how much a failover extends a lease.
 */
const MAX_UNWRITTEN_MS = 2_000;
/**
 * A forwarded token starts at the newest log time; this bounds how early it may expire, and how late any
 * token may.
 */
const TOKEN_UNWRITTEN_MS = 10_000;
/** A smaller history is not worth entries of its own. It expires with the next writes. */
const LARGE_HISTORY_BYTES = 16 * 1_048_576;

export interface LogTimeTickerOptions {
  readonly clock: Clock;
  readonly stateMachine: KvStateMachine;
  /** The time that the next entry would have. */
  readonly now: () => number;
  /** Proposes an entry that carries only the current time. Calls `done` when it is applied or refused. */
  readonly writeTime: (done: () => void) => void;
}

/**
 * Advances the log time when no write does; writes forwarded by followers carry no time. Sessions, leases
 * and a large history then expire on time, and the leader's time is never far ahead of the log's, so that a failover loses little
 * of it.
 */
export class LogTimeTicker {
  readonly #options: LogTimeTickerOptions;
  #cancelCheck: Cancel = () => undefined;
  #cancelLeaseCheck: Cancel = () => undefined;
  #seen = 0;
  /** The TTL by which the next session check was timed; null while stopped. A leader's settings apply only after its election. */
  #sessionTtlMs: number | null = null;
  /** Whether an entry of the lease check is in flight. */
  #isWriting = false;
  /** The monotonic time of the next lease check if that is far off, so that an entry may bring an earlier deadline. */
  #wakeAt: number | null = null;

  constructor(options: LogTimeTickerOptions) {
    this.#options = options;
    options.stateMachine.onApplied = () => {
      const { sessionTtlMs } = options.stateMachine.settings;
      if (this.#sessionTtlMs !== null && sessionTtlMs < this.#sessionTtlMs) this.#checkSessions();
      if (this.#wakeAt === null) return;
      const sleepMs = this.#wakeAt - options.clock.monotonicNow();
      // The two clocks are read at different moments.
      if (this.#writeAt - options.now() < sleepMs - 1) this.#checkLeases();
    };
  }

  /** Call when this node becomes leader. */
  start(): void {
    this.stop();
    this.#isWriting = false;
    this.#checkSessions();
    this.#checkLeases();
  }

  stop(): void {
    this.#sessionTtlMs = null;
    this.#wakeAt = null;
    this.#cancelCheck();
    this.#cancelLeaseCheck();
  }

  #checkSessions(): void {
    const { clock, stateMachine, writeTime } = this.#options;
    this.#seen = stateMachine.logTime;
    this.#sessionTtlMs = stateMachine.settings.sessionTtlMs;
    const checkMs = this.#sessionTtlMs / CHECKS_PER_SESSION;
    this.#cancelCheck();
    this.#cancelCheck = clock.schedule(Math.min(MAX_CHECK_MS, Math.max(MIN_CHECK_MS, checkMs)), () => {
      const mayExpire = stateMachine.sessions > 0 || stateMachine.store.historyBytes > LARGE_HISTORY_BYTES;
      if (mayExpire && stateMachine.logTime === this.#seen) writeTime(() => undefined);
      this.#checkSessions();
    });
  }

  /** The log time at which the leader must write an entry, unless a client does. */
  get #writeAt(): number {
    const { dueAt, leases, logTime, access } = this.#options.stateMachine;
    if (leases > 0) return Math.min(dueAt, logTime + MAX_UNWRITTEN_MS);
    return access.users.size === 0 ? Infinity : logTime + TOKEN_UNWRITTEN_MS;
  }

  #checkLeases(delayMs: number = LEASE_CHECK_MS): void {
    const { clock, now, writeTime } = this.#options;
    this.#cancelLeaseCheck();
    this.#wakeAt = delayMs > LEASE_CHECK_MS ? clock.monotonicNow() + delayMs : null;
    this.#cancelLeaseCheck = clock.schedule(delayMs, () => {
      const leftMs = this.#writeAt - now();
      this.#checkLeases(Math.min(MAX_CHECK_MS, Math.max(LEASE_CHECK_MS, leftMs)));
      if (leftMs > 0 || this.#isWriting) return;
      this.#isWriting = true;
      writeTime(() => (this.#isWriting = false));
    });
  }
}
