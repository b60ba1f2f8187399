import type { Clock } from '@seaworthy/core';

import type { Scheduler } from './bulk-throttle.ts';
import { TickBudget } from './tick-budget.ts';

/** Where others wait for its memory, something large must have arrived after this time, in milliseconds. */
const ARRIVAL_MS = 5_000;
const CHECK_MS = 1_000;
/** What is taken in of large requests in one turn of the event loop. */
const BYTES_PER_TICK = 262_144;
/** Larger requests leave a part of the memory to smaller ones, so that few clients with much do not shut out many with little. */
const SMALL_BYTES = 65_536;
const SHARE_OF_LARGE = 3 / 4;
/** No connection may take more than this part, unless a single request is larger. */
const SHARE_OF_ONE = 1 / 4;

export const DEFAULT_REQUEST_MEMORY_BYTES: number = 64 * 1_048_576;

/** Why a body is refused before it is read. */
export const NO_MEMORY = 'the memory for request bodies is used up';

/**
 * The memory that requests may take, of all clients and doors together: those that arrive and those that wait for their answers.
 * What finds none is refused before it is read, or read later.
 */
export class RequestMemory {
  readonly total: number;
  readonly #budget: TickBudget;
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  /** What is arriving, and since when; the oldest first. */
  readonly #arriving = new Map<MemoryReservation, number>();
  /** Each tries to get its memory and says whether that is settled. */
  #waiting: (() => boolean)[] = [];
  #taken = 0;
  /** See {@link hold}. */
  #held = 0;
  #isCheckScheduled = false;

  constructor(clock: Clock, total: number, scheduler: Scheduler = clock) {
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.total = total;
    this.#budget = new TickBudget(scheduler, BYTES_PER_TICK);
  }

  get taken(): number {
    return this.#taken + this.#held;
  }

  /** What requests of one connection may take. */
  get shareOfOne(): number {
    return this.total * SHARE_OF_ONE;
  }

  /** Takes memory, which {@link give} gives back, or says that there is none. One that is larger than all of it gets through alone. */
  take(bytes: number, had = 0): boolean {
    if (!this.hasCapacity(bytes, had)) return false;
    this.#taken += bytes;
    return true;
  }

  /** `had`: what the same request has taken already. */
  hasCapacity(bytes: number, had = 0): boolean {
    // Where large ones give way, fewer are let in: it is better to be refused at once than to wait for long.
    const share = had + bytes > SMALL_BYTES ? SHARE_OF_LARGE * Math.sqrt(this.#scheduler.share ?? 1) : 1;
    if (this.taken === had) return true;
    return (
      (this.#taken === had || this.#taken + bytes <= this.total * share) && this.taken + bytes <= this.total
    );
  }

  /**
   * Takes memory for a request that has arrived and waits for its turn, until {@link release}. It counts towards the total, but not
   * towards the share that shrinks when bulk work gives way: clients of etcd do not ask again, so their requests wait instead.
   */
  hold(bytes: number): boolean {
    const share = bytes > SMALL_BYTES ? SHARE_OF_LARGE : 1;
    const fits = this.#held + bytes <= this.total * share && this.taken + bytes <= this.total;
    if (!fits && this.taken > 0) return false;
    this.#held += bytes;
    return true;
  }

  release(bytes: number): void {
    this.#held -= bytes;
    this.give(0);
  }

  give(bytes: number): void {
    this.#taken -= bytes;
    if (this.#waiting.length > 0) this.#serveWaiting();
  }

  /**
   * Takes memory for something that is about to arrive; null if there is none. `onRevoked` is called when it takes too long while
   * others wait, and the memory is no longer its own.
   */
  receive(bytes: number, onRevoked: () => void): MemoryReservation | null {
    if (!this.take(bytes) && !(this.#revokeOldest() && this.take(bytes))) return null;
    const reservation = new MemoryReservation(this, bytes, onRevoked);
    this.#arriving.set(reservation, this.#clock.monotonicNow());
    return reservation;
  }

  /** Resolves when a piece of something large may be taken in: at once, or in a later turn if there was much in this one. */
  async throttle(bytes: number): Promise<void> {
    if (!this.#budget.passes(bytes)) await new Promise<void>((resolve) => this.#budget.later(bytes, resolve));
  }

  /** Calls `attempt` whenever there may be memory again, until it says that it needs none any more. */
  retry(attempt: () => boolean): void {
    this.#waiting.push(attempt);
    this.#scheduleCheck();
  }

  /** @internal */
  arrived(reservation: MemoryReservation): void {
    this.#arriving.delete(reservation);
  }

  #revokeOldest(): boolean {
    for (const [reservation, since] of this.#arriving) {
      if (this.#clock.monotonicNow() - since < ARRIVAL_MS) return false;
      reservation.revoke();
      return true;
    }
    return false;
  }

  #serveWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    const stillWaiting = waiting.findIndex((attempt) => !attempt());
    if (stillWaiting >= 0) this.#waiting = [...waiting.slice(stillWaiting), ...this.#waiting];
  }

  /** Nobody may ever give anything back if what is arriving stands still. */
  #scheduleCheck(): void {
    if (this.#isCheckScheduled) return;
    this.#isCheckScheduled = true;
    this.#clock.schedule(CHECK_MS, () => {
      this.#isCheckScheduled = false;
      this.#serveWaiting();
      if (this.#waiting.length > 0) this.#scheduleCheck();
    });
  }
}

/** Memory for one thing that arrives. */
export class MemoryReservation {
  readonly #memory: RequestMemory;
  readonly #onRevoked: () => void;
  #bytes: number;

  /** @internal */
  constructor(memory: RequestMemory, bytes: number, onRevoked: () => void) {
    this.#memory = memory;
    this.#bytes = bytes;
    this.#onRevoked = onRevoked;
  }

  /** Takes more, for what does not say in advance how large it is. */
  grow(bytes: number): boolean {
    if (!this.#memory.take(bytes, this.#bytes)) return false;
    this.#bytes += bytes;
    return true;
  }

  /** All has arrived; the memory stays taken. */
  arrived(): void {
    this.#memory.arrived(this);
  }

  /** Gives the memory back. Safe to call twice. */
  free(): void {
    const bytes = this.#bytes;
    this.#bytes = 0;
    this.#memory.arrived(this);
    if (bytes > 0) this.#memory.give(bytes);
  }

  /** @internal */
  revoke(): void {
    this.free();
    this.#onRevoked();
  }
}
