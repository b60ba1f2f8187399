import type { LogIndex } from './types.ts';

interface Write {
  readonly sequence: number;
  /** The log is durable up to this index once this write is durable. */
  last: number;
}

/**
 * Tracks which part of the log is durable. Writes are numbered and become durable in order, so an acknowledgement
 * refers to exactly one state of the log. A late acknowledgement can therefore never mark an entry as durable that has
 * since replaced another entry at the same index.
 */
export class Durability {
  #issued = 0;
  #acknowledged = 0;
  #durable: number;
  readonly #pending: Write[] = [];

  constructor(durable: LogIndex) {
    this.#durable = durable;
  }

  /** The last index up to which the log, as it is now, is durable. */
  get index(): LogIndex {
    return this.#durable as LogIndex;
  }

  /**
   * The number of the newest write, or 0 if all writes are durable. A message that must remain true after a crash has
   * to wait for this write.
   */
  get outstanding(): number {
    return this.#issued > this.#acknowledged ? this.#issued : 0;
  }

  /** The number that the next write will get. */
  get next(): number {
    return this.#issued + 1;
  }

  /**
   * Records that the entries from `from` on were removed from the log, so that earlier writes no longer count for those
   * indexes.
   */
  truncated(from: LogIndex): void {
    this.#durable = Math.min(this.#durable, from - 1);
    for (const write of this.#pending) write.last = Math.min(write.last, from - 1);
  }

  /**
   * Records that a snapshot has replaced the log. Nothing counts as durable until the next write from {@link issue} is
   * acknowledged.
   */
  reset(): void {
    this.#durable = 0;
    for (const write of this.#pending) write.last = 0;
  }

  /** Assigns a number to a write that will make the log durable up to `last`. */
  issue(last: LogIndex): number {
    this.#issued++;
    this.#pending.push({ sequence: this.#issued, last });
    return this.#issued;
  }

  acknowledge(sequence: number): void {
    this.#acknowledged = Math.max(this.#acknowledged, sequence);
    while (this.#pending[0] !== undefined && this.#pending[0].sequence <= sequence) {
      const write = this.#pending.shift() as Write;
      this.#durable = Math.max(this.#durable, write.last);
    }
  }

  isDurable(sequence: number): boolean {
    return sequence <= this.#acknowledged;
  }
}
