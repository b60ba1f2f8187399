import type { Clock } from '@seaworthy/core';

/** A write that waits. */
interface Waiting {
  readonly bytes: number;
  readonly endsAt: number;
  readonly run: () => void;
  readonly giveUp: () => void;
}

const MAX_WAITING = 65_536;
const MAX_BYTES = 32 * 1_048_576;
/** How soon it is looked whether there is room again. */
const CHECK_MS = 10;

/**
 * Writes that the store has no room for at the moment. Native clients hear so and ask again; those of etcd would give up, so their
 * writes wait here, in their order.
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

  /** Whether so many bytes may wait. */
  hasCapacityFor(bytes: number): boolean {
    return this.#waiting.length < MAX_WAITING && this.#bytes + bytes <= MAX_BYTES;
  }

  /** Calls `run`, now or when it is its turn; or `giveUp` if it has none before `endsAt`, or too many wait. */
  enter(write: Waiting): void {
    if (!this.#isClosed) return write.run();
    if (!this.hasCapacityFor(write.bytes)) return write.giveUp();
    this.#waiting.push(write);
    this.#bytes += write.bytes;
  }

  /** The store refused a write for want of room: all others wait from now on. */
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
