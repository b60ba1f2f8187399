// This list names what a client can make large in a request or in its answer, through which APIs, and what bounds it. A
// new feature adds its items here. Shares are of the _usable memory_, which is nine tenths of what remains of the
// memory limit after 64 MiB.
//
// - frame, body or line (all): its own limit, and `RequestMemory` for all clients together
// - compressed message (gRPC): the limit on a message applies after decompression
// - decoded transaction, with nested ones (gRPC, etcd's JSON): 65,536 fields; it takes 200 bytes of `RequestMemory` for
//   each object
// - decoded transaction (native): 1,024 actions; a request that waits keeps only its bytes
// - decoded transaction (HTTP, lines): 16,384 JSON values of 384 bytes; requests take turns for half as much memory as
//   `RequestMemory` has
// - request that waits for an interceptor (all): 5 KiB and its operations; all such requests share as much memory as
//   `RequestMemory` has
// - operations above 16 KiB for interceptors (all): 448 bytes each; requests take turns, undecoded, for half as much
//   memory as `RequestMemory` has
// - page of a range, or many ranges in one (native, HTTP, lines): 10,000 keys and 1 MiB for all ranges; it waits for
//   `OutputBudget`, and is decoded key by key
// - range, also filtered, sorted or in the past (gRPC, etcd's JSON): `ListMemory`, an eighth: 8 bytes for each key of
//   the answer, and 16 while it is sorted or filtered
// - many ranges in one transaction (gRPC, etcd's JSON): `ListMemory` for their sum, with 2 KiB for each range; at most
//   twice the store plus 64 MiB of keys and values
// - ids of the leases in a list (gRPC, etcd's JSON): `ListMemory`: 80 bytes for each lease that may occur
// - `RangeStream` (gRPC): one encoded page at a time
// - count (all): needs no memory, and runs in slices
// - versions skipped by a read in the past (all): need no memory; 1,000,000 for each page
// - previous values of a write or a deletion (native, HTTP, lines): 5 MiB, reserved in `OutputBudget` before the write
//   is proposed
// - previous values of a write or a deletion (gRPC, etcd's JSON): 50,000 keys; more than 1 MiB is read from the history
//   as a list
// - leases, or the keys of one lease (all): measured first for `ListMemory` or `OutputBudget`; above 4 MiB, `busy`
//   unless four times the size is free
// - keys in the result of a revocation (all): the limit on the keys of a lease, and the quota; every member builds this
//   result
// - number of watches, streams and connections (all): `MemoryGuard` admits another one only while memory is free
// - keys of watches (all): an eighth for all watches: six times the bytes beyond the first 512 of each watch
// - name of a lock or an election (gRPC, etcd's JSON): counts as the keys of a watch on its prefix, for as long as the
//   call is open
// - long headers of an open call (gRPC): above 1 KiB, they count as the keys of a watch
// - filters of a watch (gRPC, etcd's JSON): reduced to two flags; the request is not kept
// - page of changes (all): 512 KiB, plus the rest of a revision; pages are shared, and wait for `OutputBudget`
// - one revision, whole or in fragments (all): measured first; above 4 MiB, the watch waits up to 60 s until four times
//   the size is free
// - compacted changes of lagging or paused watches (all): a quarter, up to 512 MiB, and 60 s without progress
// - old values that a slow answer keeps alive (gRPC, etcd's JSON): the answer is aborted when memory is exhausted
import type { Cancel, Clock } from '@seaworthy/core';
import { every } from '@seaworthy/replica/internal';

import type { Scheduler } from './bulk-throttle.ts';
import { Semaphore } from './semaphore.ts';
import { TickBudget } from './tick-budget.ts';

/**
 * A large request that has not fully arrived after this long loses its reservation if another request needs the memory.
 */
const ARRIVAL_MS = 5_000;
const CHECK_MS = 1_000;
/** Bytes of large requests that are read in one tick of the event loop. */
const BYTES_PER_TICK = 262_144;
/**
 * Large requests leave part of the memory to small ones, so that a few bulk clients cannot shut out the rest.
 */
const SMALL_BYTES = 65_536;
const SHARE_OF_LARGE = 3 / 4;
/** No connection may take more than this fraction of the memory, unless a single request is larger. */
const SHARE_OF_ONE = 1 / 4;
/** Parsed JSON may take this fraction of the memory in addition. */
const SHARE_OF_PARSED = 1 / 2;

export const DEFAULT_REQUEST_MEMORY_BYTES: number = 64 * 1_048_576;

/** The reason that is given when a body is refused without being read. */
export const NO_MEMORY = 'the memory for request bodies is used up';

/** The memory reserved for one request. */
export interface MemoryReservation {
  /** Reserves more, for a request that does not announce its size. */
  grow(bytes: number): boolean;
  /** Marks the request as complete: the memory stays reserved and can no longer be revoked. */
  arrived(): void;
  /** Gives the memory back. Safe to call twice. */
  free(): void;
}

/**
 * The memory budget for the requests of all clients and APIs, so that a flood cannot exhaust the memory of the process.
 * It covers requests that are arriving and requests that wait for their answers. A request that does not fit is either
 * refused unread or read later (backpressure).
 */
export class RequestMemory {
  readonly total: number;
  /** @internal How many arriving or complete requests did not fit. */
  refusals = 0;
  /** @internal The memory for the parsed form of JSON requests with many values. They wait for it unparsed. */
  readonly parsed: Semaphore = Semaphore.of(() => this.total * SHARE_OF_PARSED);
  readonly #budget: TickBudget;
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  /**
   * For each request that is still arriving, the function that revokes its reservation and its start time, oldest
   * first.
   */
  readonly #arriving = new Map<() => void, number>();
  /** Callbacks of {@link retry}, in FIFO order. */
  #waiting: (() => boolean)[] = [];
  #taken = 0;
  /** See {@link hold}. */
  #held = 0;
  #cancelRetries: Cancel | null = null;

  constructor(clock: Clock, total: number, scheduler: Scheduler = clock) {
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.total = total;
    this.#budget = new TickBudget(scheduler, BYTES_PER_TICK);
  }

  get taken(): number {
    return this.#taken + this.#held;
  }

  /** The most that the requests of one connection may take. */
  get shareOfOne(): number {
    return this.total * SHARE_OF_ONE;
  }

  /**
   * Takes memory until {@link give} is called. Returns false if the bytes do not fit. A request that exceeds the total
   * is admitted only if no other request holds memory.
   */
  take(bytes: number, had = 0): boolean {
    if (!this.hasCapacity(bytes, had)) return false;
    this.#taken += bytes;
    return true;
  }

  /** Whether `bytes` more would fit. `had` is the number of bytes that the same request has already taken. */
  hasCapacity(bytes: number, had = 0): boolean {
    // While bulk work is throttled, fewer large requests are admitted: a quick refusal beats a long wait.
    const share = had + bytes > SMALL_BYTES ? SHARE_OF_LARGE * Math.sqrt(this.#scheduler.share ?? 1) : 1;
    if (this.taken === had) return true;
    return (
      (this.#taken === had || this.#taken + bytes <= this.total * share) && this.taken + bytes <= this.total
    );
  }

  /**
   * Takes memory for a complete request that waits in a queue, until {@link release} is called. The memory counts
   * towards the total, but not towards the share that shrinks while bulk work is throttled. The reason is that etcd
   * clients do not retry, so their requests must wait rather than be refused.
   */
  hold(bytes: number): boolean {
    const share = bytes > SMALL_BYTES ? SHARE_OF_LARGE : 1;
    const fits = this.#held + bytes <= this.total * share && this.taken + bytes <= this.total;
    if (!fits && this.taken > 0) {
      this.refusals++;
      return false;
    }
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
   * Reserves memory for a request that is about to arrive; null if it does not fit. `onRevoked` is called if
   * the request arrives too slowly and loses its reservation to another one.
   */
  receive(bytes: number, onRevoked: () => void): MemoryReservation | null {
    if (!this.take(bytes) && !(this.#revokeOldest() && this.take(bytes))) {
      this.refusals++;
      return null;
    }
    const arrived = (): void => void this.#arriving.delete(revoke);
    const free = (): void => {
      const freed = bytes;
      bytes = 0;
      arrived();
      if (freed > 0) this.give(freed);
    };
    const revoke = (): void => {
      free();
      onRevoked();
    };
    const grow = (more: number): boolean => {
      const fits = this.take(more, bytes);
      if (fits) bytes += more;
      return fits;
    };
    this.#arriving.set(revoke, this.#clock.monotonicNow());
    return { grow, arrived, free };
  }

  /**
   * Resolves when a chunk of a large request may be read. That is at once, or in a later tick if the budget of the
   * current tick is spent.
   */
  async throttle(bytes: number): Promise<void> {
    if (!this.#budget.passes(bytes)) await new Promise<void>((resolve) => this.#budget.later(bytes, resolve));
  }

  /** Calls `attempt` whenever memory may have become free, until it returns true. */
  retry(attempt: () => boolean): void {
    this.#waiting.push(attempt);
    // Also retry on a timer, because `give` is never called if the arriving requests stall.
    this.#cancelRetries ??= every(this.#clock, CHECK_MS, () => this.#serveWaiting());
  }

  #revokeOldest(): boolean {
    for (const [revoke, since] of this.#arriving) {
      if (this.#clock.monotonicNow() - since < ARRIVAL_MS) return false;
      revoke();
      return true;
    }
    return false;
  }

  #serveWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    const stillWaiting = waiting.findIndex((attempt) => !attempt());
    if (stillWaiting >= 0) this.#waiting = [...waiting.slice(stillWaiting), ...this.#waiting];
    if (this.#waiting.length > 0) return;
    this.#cancelRetries?.();
    this.#cancelRetries = null;
  }
}
