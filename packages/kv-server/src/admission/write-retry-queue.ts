import type { Clock } from '@seaworthy/core';

interface Waiting {
  readonly bytes: number;
  readonly endsAt: number;
  readonly run: () => void;
  readonly giveUp: () => void;
}

const MAX_WAITING = 65_536;
const MAX_BYTES = 32 * 1_048_576;
/** How often the queue checks whether the store has capacity again. */
const CHECK_MS = 10;

/**
 * A FIFO queue for writes while the store sheds load. Native clients retry after `busy`; etcd clients would
 * fail, so their writes wait here.
 */
export class WriteRetryQueue {
  readonly #clock: Clock;
  readonly #hasCapacity: (bytes: number) => boolean;
  #waiting: Waiting[] = [];
  #bytes = 0;
  #isClosed = false;

  constructor(clock: Clock, hasCapacity: (bytes: number) => boolean) {
    this.#clock = clock;
    this.#hasCapacity = hasCapacity;
  }

  /** Whether the queue can accept a write of this size. */
  hasCapacityFor(bytes: number): boolean {
    return this.#waiting.length < MAX_WAITING && this.#bytes + bytes <= MAX_BYTES;
  }

  /**
   * Calls `run`, either now or once the store has capacity. Calls `giveUp` instead if the queue is full or `endsAt`
   * passes first.
   */
  enter(write: Waiting): void {
    if (!this.#isClosed) return write.run();
    if (!this.hasCapacityFor(write.bytes)) return write.giveUp();
    this.#waiting.push(write);
    this.#bytes += write.bytes;
  }

  /** Call when the store has refused a write as `busy`: later writes queue from now on. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#clock.schedule(CHECK_MS, () => this.#check());
  }

  #check(): void {
    const now = this.#clock.monotonicNow();
    const waiting = this.#waiting;
    let done = 0;
    for (; done < waiting.length; done++) {
      const next = waiting[done] as Waiting;
      if (next.endsAt > now && !this.#hasCapacity(next.bytes)) break;
      this.#bytes -= next.bytes;
      if (next.endsAt > now) next.run();
      else next.giveUp();
    }
    this.#waiting = waiting.slice(done);
    this.#isClosed = false;
    if (this.#waiting.length > 0) this.close();
  }
}
