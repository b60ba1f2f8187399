import { Column } from '../column.ts';
import { Base, Order } from '../levels.ts';
import type { Level } from '../levels.ts';
import { NONE } from '../transaction-table.ts';

/**
 * Why one version of a key precedes another. `first` and `second` are the two transactions that a {@link Fact} names as
 * evidence.
 *
 * For `readFirst` and all reasons listed below it, the following holds:
 * - `first` wrote or read the earlier version.
 * - `second` wrote or read the later version.
 * - `first` precedes `second`.
 */
export const Reason = {
  initial: 0,
  /** `first` read a list that contains both versions. */
  listed: 1,
  /** `first` read a list that contains only the earlier version. */
  unread: 2,
  /** The database says that `first` committed before `second`. */
  commitOrder: 3,
  /** `first` and `second` are the same transaction. */
  readFirst: 4,
  /** `second` read another key from `first`. */
  writtenAfterRead: 5,
  readAfterRead: 6,
  /** A path of `wr` and session edges leads from `first` to `second`. */
  readCausallyAfter: 7,
  writtenLaterInSession: 8,
  readLaterInSession: 9,
  writtenLater: 10,
  readLater: 11,
} as const;
export type Reason = (typeof Reason)[keyof typeof Reason];

/**
 * The weakest level at which each reason holds. Using a reason at a level where it does not hold would cause false
 * alarms.
 */
export const LEVEL_OF_REASON: Readonly<Record<Reason, Level>> = {
  [Reason.initial]: { base: Base.readUncommitted, order: Order.none },
  [Reason.listed]: { base: Base.readUncommitted, order: Order.none },
  [Reason.unread]: { base: Base.readUncommitted, order: Order.none },
  [Reason.commitOrder]: { base: Base.readUncommitted, order: Order.none },
  [Reason.readFirst]: { base: Base.readCommitted, order: Order.none },
  [Reason.writtenAfterRead]: { base: Base.readCommitted, order: Order.none },
  [Reason.readAfterRead]: { base: Base.readAtomic, order: Order.none },
  [Reason.readCausallyAfter]: { base: Base.causal, order: Order.session },
  [Reason.writtenLaterInSession]: { base: Base.readCommitted, order: Order.session },
  [Reason.readLaterInSession]: { base: Base.causal, order: Order.session },
  [Reason.writtenLater]: { base: Base.readCommitted, order: Order.realtime },
  [Reason.readLater]: { base: Base.snapshotIsolation, order: Order.realtime },
};

/** The fact that one version of a key precedes another, directly or not. */
export interface Fact {
  readonly earlier: number;
  readonly later: number;
  readonly reason: Reason;
  /** The rows of the transactions that the reason refers to. */
  readonly first: number;
  readonly second: number;
}

/** What is known of the order of the versions of all keys: a list of {@link Fact}s in columns. */
export class VersionOrder {
  readonly earlier = new Column(Int32Array);
  readonly later = new Column(Int32Array);
  readonly reason = new Column(Uint8Array);
  readonly #first = new Column(Int32Array);
  readonly #second = new Column(Int32Array);

  add(earlier: number, later: number, reason: Reason, first = NONE, second = NONE): void {
    this.earlier.push(earlier);
    this.later.push(later);
    this.reason.push(reason);
    this.#first.push(first);
    this.#second.push(second);
  }

  at(fact: number): Fact {
    return {
      earlier: this.earlier.data[fact]!,
      later: this.later.data[fact]!,
      reason: this.reason.data[fact] as Reason,
      first: this.#first.data[fact]!,
      second: this.#second.data[fact]!,
    };
  }
}
