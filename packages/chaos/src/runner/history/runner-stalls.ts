import type { HistoryEvent } from './event.ts';
import { noteOf } from './run-notes.ts';

/**
 * The periods in which the runner itself was stalled, because its event loop was blocked or its process was stopped. It
 * sent no operation then, and its proxies carried no message, so that time says nothing about the system. Times are
 * nanoseconds since the start of the run.
 */
export class RunnerStalls {
  /** In their order, and without overlaps. */
  readonly #periods: { readonly from: number; readonly to: number }[] = [];
  #total = 0;

  get total(): number {
    return this.#total;
  }

  observe(event: HistoryEvent): void {
    const note = noteOf(event);
    if (note?.kind === 'runner-stall') this.add(note.at ?? event.time, event.time);
  }

  add(from: number, to: number): void {
    this.#periods.push({ from, to });
    this.#total += to - from;
  }

  /** For how long the runner was stalled between two moments. */
  within(from: number, to: number): number {
    return this.#lengthsWithin(from, to).reduce((all, length) => all + length, 0);
  }

  /** The length of the longest stall between two moments. */
  longestWithin(from: number, to: number): number {
    return this.#lengthsWithin(from, to).reduce((most, length) => Math.max(most, length), 0);
  }

  /** For how many milliseconds the runner was running, and not stalled, between two moments. */
  runningMs(from: number, to: number): number {
    return (to - from - this.within(from, to)) / 1e6;
  }

  #lengthsWithin(from: number, to: number): number[] {
    const first = this.#periods.findLastIndex((period) => period.to <= from) + 1;
    return this.#periods
      .slice(first)
      .map((period) => Math.max(0, Math.min(to, period.to) - Math.max(from, period.from)));
  }
}
