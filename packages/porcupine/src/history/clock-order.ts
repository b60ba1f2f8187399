import { problem } from './event.ts';
import type { Clock, HistoryEvent } from './event.ts';

/** The ways to order events: by the order of their lines, or by their timestamps. */
export const EVENT_ORDERS = ['lines', 'time'] as const;
export type EventOrder = (typeof EVENT_ORDERS)[number];

/**
 * Checks that the times of the events are consistent with the order of the lines.
 *
 * A process reads the clock and then waits for its turn to write, so a line may have an earlier time than the line
 * above it. However, a process reads the clock for its next line only after its previous line was written. That time
 * therefore cannot be earlier than the time of any line up to the process's previous line. A time that breaks this rule
 * shows that the lines are not in the order in which the events happened, as in a file that was concatenated from
 * several files.
 */
export class ClockOrder {
  /**
   * For each process, its last event, and the latest time among all events up to that event. Arrays are used because
   * they are faster than a map.
   */
  readonly #own: HistoryEvent[] = [];
  readonly #latestThen: number[] = [];
  #last: HistoryEvent | undefined;
  #latest = -Infinity;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * The position of an event if events are ordered by time. Only the times of the same process must then agree with the
   * order of the lines.
   *
   * @throws {HistoryError}
   */
  pointOf(event: HistoryEvent): number {
    const { time, process } = event;
    if (time === undefined) {
      const expected = 'a "time" in every event, because the option "order" is set to time';
      throw problem(event, 'INVALID_EVENT', expected, 'none', 'time');
    }
    if (process === 'nemesis') return time;
    if (Math.abs(time) > Number.MAX_SAFE_INTEGER) {
      const expected = 'times of one clock within 100 days of the first, so that they can be ordered exactly';
      throw problem(event, 'INVALID_EVENT', expected, this.#clock.show(time), 'time');
    }
    this.#expect(event, time, process);
    this.#own[process] = event;
    this.#latestThen[process] = time;
    return time;
  }

  /** @throws {HistoryError} */
  follow(event: HistoryEvent, time: number, process: number): void {
    if (time >= this.#latest) this.#latest = time;
    else this.#expect(event, time, process);
    this.#own[process] = event;
    this.#latestThen[process] = this.#latest;
    this.#last = event;
  }

  #expect(event: HistoryEvent, time: number, process: number): void {
    const own = this.#own[process];
    const latest = this.#latestThen[process];
    if (own !== undefined && latest !== undefined && time < latest)
      throw this.#fault(event, time, own, latest);
  }

  #fault(event: HistoryEvent, time: number, own: HistoryEvent, latest: number) {
    const isOwn = own.time === latest;
    const isCompletion = own.type === 'invoke' && event.type !== 'invoke';
    const what =
      isOwn && isCompletion
        ? 'the invocation'
        : own === this.#last && isOwn
          ? 'the previous event'
          : `an event at or before line ${own.line}`;
    const expected = `"time" not to run backwards: at least ${this.#clock.show(latest)}, which is the time of ${what}`;
    const way = isOwn ? '' : ' (set the option "order" to lines or time to choose which order counts)';
    return problem(event, 'INDEX_ORDER', expected, `${this.#clock.show(time)}${way}`, 'time');
  }
}
