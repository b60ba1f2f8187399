import type { Cancel, Clock } from '@seaworthy/core';

import type { KvStateMachine } from '../../machine/kv-state-machine.ts';

/** The number of times that the log time is checked within one session TTL. */
const CHECKS_PER_SESSION = 4;
const MIN_CHECK_MS = 1_000;
const MAX_CHECK_MS = 3_600_000;
/** The maximum delay of a lease's expiry. */
const LEASE_CHECK_MS = 100;
/**
 * While leases exist, the time is written to the log at least this often. Time that is not yet in the log is lost if
 * the leader fails, so this limits how much a failover extends a lease.
 */
const MAX_UNWRITTEN_MS = 2_000;
/**
 * While users exist, the time is written to the log at least this often. Reads check a token against the newest
 * log time, so this interval limits how long they accept a token that has expired.
 */
const TOKEN_UNWRITTEN_MS = 10_000;
/**
 * Only a history of at least this size gets log entries just to make it expire. A smaller history expires with the next
 * writes.
 */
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
 * Advances the log time when no write does so. The ticker makes sessions, leases and a large history expire on time. It
 * also keeps the leader's time from running far ahead of the log, so that little time is lost in a failover.
 */
export class LogTimeTicker {
  readonly #options: LogTimeTickerOptions;
  #cancelCheck: Cancel = () => undefined;
  #cancelLeaseCheck: Cancel = () => undefined;
  #seen = 0;
  /**
   * The session TTL on which the timing of the next session check is based, or null while the ticker is stopped. The
   * TTL may still change, because a leader's settings are applied only after its election.
   */
  #sessionTtlMs: number | null = null;
  /** The time of the newest entry that the lease check has in flight, or null if it has none. */
  #writing: number | null = null;
  /**
   * The monotonic time of the next lease check, if that check is far off. It is kept because an applied entry may
   * require an earlier check.
   */
  #wakeAt: number | null = null;

  constructor(options: LogTimeTickerOptions) {
    this.#options = options;
    options.stateMachine.onApplied = () => {
      const { sessionTtlMs } = options.stateMachine.settings;
      if (this.#sessionTtlMs !== null && sessionTtlMs < this.#sessionTtlMs) this.#checkSessions();
      if (this.#wakeAt === null) return;
      const sleepMs = this.#wakeAt - options.clock.monotonicNow();
      // Allow a tolerance of one millisecond, because the two clocks are read at different moments.
      if (this.#writeAt - options.now() < sleepMs - 1) this.#checkLeases();
    };
  }

  /** Call when this node becomes leader. */
  start(): void {
    this.stop();
    this.#writing = null;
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

  /** The log time at which the leader must write an entry, unless a client writes first. */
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
      const [writeAt, time] = [this.#writeAt, now()];
      const leftMs = writeAt - time;
      this.#checkLeases(Math.min(MAX_CHECK_MS, Math.max(LEASE_CHECK_MS, leftMs)));
      // An entry in flight is enough only if its time is late enough. Waiting for an earlier one would delay an expiry
      // by up to a round trip.
      const { dueAt } = this.#options.stateMachine;
      if (leftMs > 0 || (this.#writing ?? -Infinity) >= (time >= dueAt ? dueAt : writeAt)) return;
      this.#writing = time;
      writeTime(() => {
        if (this.#writing === time) this.#writing = null;
      });
    });
  }
}
