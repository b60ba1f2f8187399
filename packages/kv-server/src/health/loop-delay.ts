import { createHistogram, performance, type RecordableHistogram } from 'node:perf_hooks';

import type { Cancel, Clock } from '@seaworthy/core';

const DEFAULT_HEARTBEAT_MS = 100;
const MICROS_PER_MS = 1000;

/**
 * Measures the delay of the event loop. It uses the timers that a node sets anyway, because a dedicated sampling timer
 * would wake an idle process. Each sample is the amount by which a timer fires late.
 *
 * A follower's timers rarely fire, but the follower sets a timer for each heartbeat that it receives. So if the loop is
 * busy for longer than a heartbeat interval, and no timer is set or fires in that time, the excess also counts as
 * delay.
 */
export class LoopDelay {
  /** A wrapper of the given clock that measures how late its timers fire. */
  readonly clock: Clock;
  readonly #heartbeatMs: number;
  readonly #activeMs: () => number;
  /** Null until the first `take`. */
  #micros: RecordableHistogram | null = null;
  #lastActiveMs = 0;

  /**
   * `activeMs` returns the total time for which the event loop has been busy rather than waiting for events. Tests
   * replace it.
   */
  constructor(
    clock: Clock,
    heartbeatMs: number = DEFAULT_HEARTBEAT_MS,
    activeMs: () => number = () => performance.eventLoopUtilization().active,
  ) {
    this.#heartbeatMs = heartbeatMs;
    this.#activeMs = activeMs;
    this.clock = {
      monotonicNow: () => clock.monotonicNow(),
      wallNow: () => clock.wallNow(),
      defer: (run) => clock.defer(run),
      schedule: (delayMs, run) =>
        this.#micros === null ? clock.schedule(delayMs, run) : this.#observe(clock, delayMs, run),
    };
  }

  /**
   * Returns the delay at each of `quantiles` since the last call, in milliseconds. The first call only starts the
   * measurement, and returns an empty map.
   */
  take(quantiles: readonly number[]): ReadonlyMap<number, number> {
    this.#sampleWork();
    const micros = this.#micros;
    this.#micros ??= createHistogram();
    if (micros === null) return new Map();
    const delays = new Map(quantiles.map((at) => [at, micros.percentile(at * 100) / MICROS_PER_MS]));
    micros.reset();
    return delays;
  }

  #observe(clock: Clock, delayMs: number, run: () => void): Cancel {
    this.#sampleWork();
    let dueAt = clock.monotonicNow() + Math.max(0, delayMs);
    const end = (hasFired: boolean): void => {
      const lateMs = clock.monotonicNow() - dueAt;
      dueAt = Infinity;
      // After a stall, a message may cancel an overdue timer before it fires.
      if (hasFired || lateMs > 0) this.#record(Math.max(lateMs, this.#takeExcessMs()));
    };
    const cancel = clock.schedule(delayMs, () => {
      end(true);
      run();
    });
    return () => {
      end(false);
      cancel();
    };
  }

  #sampleWork(): void {
    const excessMs = this.#takeExcessMs();
    if (excessMs > 0) this.#record(excessMs);
  }

  #takeExcessMs(): number {
    const before = this.#lastActiveMs;
    this.#lastActiveMs = this.#activeMs();
    return this.#lastActiveMs - before - this.#heartbeatMs;
  }

  /** Records a delay of at least one microsecond, because the histogram accepts only positive integers. */
  #record(ms: number): void {
    this.#micros?.record(Math.max(1, Math.round(ms * MICROS_PER_MS)));
  }
}
