import type { Cancel, Clock } from '@seaworthy/core';
import { every } from '@seaworthy/replica/internal';

import { Headroom } from './headroom.ts';
import { ListMemory } from './list-memory.ts';
import { OutputBudget } from './output-budget.ts';

/** The interval between checks of the memory while long answers or backups are being read. */
const CHECK_MS = 100;
/**
 * An answer is assumed to keep few old values alive until the store has had this many bytes of writes since the answer
 * began, or until this much time has passed.
 */
const GRACE_BYTES = 8 * 1_048_576;
const GRACE_MS = 60_000;
/**
 * While a snapshot is written, writes run at full speed until the log has grown by this share of the store, or by the
 * minimum below if that is larger.
 */
const SNAPSHOT_LEAD_SHARE = 1 / 4;
const MIN_SNAPSHOT_LEAD_BYTES = 32 * 1_048_576;
const LONG_ANSWER_BYTES = 65_536;
/**
 * Long answers up to this total size are still admitted after memory has become short, so that reads in flight can
 * finish.
 */
const OVERDRAFT_BYTES = 16 * 1_048_576;
export const MAX_WATCH_HISTORY_BYTES: number = 512 * 1_048_576;
/** The share of the usable memory for the long keys of watches. */
const WATCH_KEYS_SHARE = 1 / 8;
/** A watch's request, its group, the group's name and the indexes keep this many copies of its keys. */
const WATCH_KEY_COPIES = 6;
/** This many bytes of a watch's keys are part of the memory that every watch needs. */
const SHORT_WATCH_KEYS_BYTES = 512;
/** An answer of up to this size is built without a look at the free memory. */
export const ASSURED_ANSWER_BYTES: number = 4 * 1_048_576;
/** An answer that is built in one piece exists in up to this many forms before it has been sent. */
const ANSWER_COPIES = 4;
const NOTHING_RESERVED: Cancel = () => undefined;
/**
 * For each kind of object: the free memory that one object needs, and how many objects are admitted regardless. The
 * free memory covers sudden allocations, such as the buffers of TLS or the promises of an event over HTTP. The
 * memory that an object already holds is part of the measured use.
 */
const KINDS = {
  watch: { bytes: 4_096, assured: 8_192 },
  connection: { bytes: 8_192, assured: 4_096 },
  tlsConnection: { bytes: 32_768, assured: 1_024 },
  feed: { bytes: 32_768, assured: 1_024 },
} as const;
/**
 * The C allocator keeps this much memory after a TLS connection has closed, in fragments that the store cannot use. The
 * total for all TLS connections is limited, so that enough memory remains if the store fills up later.
 */
const KEPT_TLS_BYTES = 57_344;
const KEPT_TLS_SHARE = 3 / 8;

export interface MemoryGuardOptions {
  readonly clock: Clock;
  readonly headroom?: Headroom | undefined;
  readonly stateMachine: { readonly heldBytes: number; readonly appliedBytes: number };
}

/**
 * Limits work whose size is not bounded by any option, so that such work cannot get the process killed. The limits
 * depend on the memory level.
 */
export class MemoryGuard {
  readonly output: OutputBudget;
  readonly lists: ListMemory;
  /** How many requests were refused for lack of memory. */
  refusals = 0;
  readonly #clock: Clock;
  readonly #headroom: Headroom;
  readonly #machine: MemoryGuardOptions['stateMachine'];
  /** The functions that abort the long answers in progress, oldest first. */
  readonly #answers = new Map<() => void, { readonly at: number; readonly appliedBytes: number }>();
  #cancelCheck: Cancel = () => undefined;
  #overdrawn = 0;
  #watchKeysBytes = 0;
  #maxAppliedBytes = Infinity;

  constructor({ clock, headroom = new Headroom(clock), stateMachine }: MemoryGuardOptions) {
    this.#clock = clock;
    this.#headroom = headroom;
    this.#machine = stateMachine;
    this.output = new OutputBudget(clock, headroom, () => headroom.usedBytes - stateMachine.heldBytes);
    this.lists = new ListMemory(headroom, () => this.isExhausted);
  }

  /** The usable memory that is not in use. */
  get spareBytes(): number {
    return this.#headroom.usableBytes - this.#headroom.usedBytes;
  }

  /** The memory for compacted changes that watches have yet to read. */
  get watchHistoryBytes(): number {
    const { sample, usableBytes } = this.#headroom;
    return Math.min(MAX_WATCH_HISTORY_BYTES, usableBytes * sample.level.watchShare);
  }

  /** Whether memory is exhausted, and the store is not the only cause. */
  get isExhausted(): boolean {
    return this.#headroom.sample.level.isCritical && this.#refusesAnswers;
  }

  get #refusesAnswers(): boolean {
    const headroom = this.#headroom;
    const maxBytes = headroom.usableBytes * headroom.sample.level.answersShare;
    return maxBytes < Infinity && headroom.usedBytes - this.#machine.heldBytes > maxBytes;
  }

  /** Whether there is memory for a read or write that copies `bytes` of the store. */
  admitsCopies(bytes: number): boolean {
    if (bytes < LONG_ANSWER_BYTES) return true;
    this.#overdrawn = this.#refusesAnswers ? this.#overdrawn + bytes : 0;
    return this.#counted(this.#overdrawn <= OVERDRAFT_BYTES);
  }

  /** Whether there is memory to build an answer of `bytes` that cannot be split into pages. */
  admitsWhole(bytes: number): boolean {
    return bytes <= ASSURED_ANSWER_BYTES || this.#counted(bytes * ANSWER_COPIES <= this.spareBytes);
  }

  /**
   * Whether another object of a kind fits even if all `count` existing objects grow at once, as they do when an
   * event goes to all of them.
   */
  admitsAnother(kind: keyof typeof KINDS, count: number): boolean {
    const { bytes, assured } = KINDS[kind];
    if (count < assured) return true;
    const { usableBytes, sample } = this.#headroom;
    const leavesRoom = kind !== 'tlsConnection' || count * KEPT_TLS_BYTES < usableBytes * KEPT_TLS_SHARE;
    return this.#counted(leavesRoom && count * bytes < sample.leftBytes);
  }

  /**
   * Reserves the memory for a watch whose keys have `keyBytes`, until the returned function is first called. Returns
   * null if it does not fit. A watch on short keys always fits.
   */
  reserveWatchKeys(keyBytes: number): Cancel | null {
    let bytes = (keyBytes - SHORT_WATCH_KEYS_BYTES) * WATCH_KEY_COPIES;
    if (bytes <= 0) return NOTHING_RESERVED;
    const fits = this.#watchKeysBytes + bytes <= this.#headroom.usableBytes * WATCH_KEYS_SHARE;
    if (!this.#counted(fits && !this.isExhausted)) return null;
    this.#watchKeysBytes += bytes;
    return () => {
      this.#watchKeysBytes -= bytes;
      bytes = 0;
    };
  }

  admitsConnection(socket: object): boolean {
    const kind = 'encrypted' in socket ? 'tlsConnection' : 'connection';
    return this.admitsAnother(kind, this.output.accounts.size);
  }

  #counted(isAdmitted: boolean): boolean {
    if (!isAdmitted) this.refusals++;
    return isAdmitted;
  }

  /**
   * Whether writes should enter the log one batch at a time. Writes are never stopped completely, so that clients can
   * still delete keys.
   */
  get slowsWrites(): boolean {
    return this.#machine.appliedBytes > this.#maxAppliedBytes || this.#headroom.sample.level.isCritical;
  }

  /** Slows down writes that run far ahead of a snapshot in progress. It serves as the node's `wrapSnapshot` option. */
  readonly paceSnapshot = async (take: () => Promise<void>): Promise<void> => {
    const { appliedBytes, heldBytes } = this.#machine;
    this.#maxAppliedBytes = appliedBytes + Math.max(MIN_SNAPSHOT_LEAD_BYTES, heldBytes * SNAPSHOT_LEAD_SHARE);
    await take().finally(() => (this.#maxAppliedBytes = Infinity));
  };

  /**
   * Monitors a long answer or a backup, and calls `end` if memory runs out while it keeps old values alive. The
   * returned function stops the monitoring.
   */
  watchAnswer(end: () => void): Cancel {
    if (this.#answers.size === 0) this.#cancelCheck = every(this.#clock, CHECK_MS, () => this.#check());
    this.#answers.set(end, { at: this.#clock.monotonicNow(), appliedBytes: this.#machine.appliedBytes });
    return () => this.#forget(end);
  }

  #forget(end: () => void): void {
    if (this.#answers.delete(end) && this.#answers.size === 0) this.#cancelCheck();
  }

  #check(): void {
    if (!this.isExhausted) return;
    const oldest = [...this.#answers].slice(0, Math.ceil(this.#answers.size / 4));
    for (const [end, { at, appliedBytes }] of oldest) {
      const isRecent = this.#clock.monotonicNow() < at + GRACE_MS;
      if (isRecent && this.#machine.appliedBytes < appliedBytes + GRACE_BYTES) return;
      this.#forget(end);
      end();
    }
  }
}
