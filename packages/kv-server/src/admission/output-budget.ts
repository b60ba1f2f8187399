import type { Cancel, Clock } from '@seaworthy/core';
import { every } from '@seaworthy/replica/internal';

import { sendQueues } from '../util/send-queues.ts';
import type { Headroom } from './headroom.ts';
import type { OutputAccount } from './output-account.ts';

const MIB = 1_048_576;
/** The bounds of a connection's fair share. */
const MIN_SHARE_BYTES = 4_096;
const MAX_SHARE_BYTES = MIB;
/**
 * One tick of the event loop admits this part of the limit in fair shares, and as much beyond them. Encoding leaves garbage of
 * several times that size, and the collector and the peers are served only between ticks.
 */
const TICK_SHARE = 1 / 12;
const MAX_TICK_BYTES = 8 * MIB;
/** With fewer unsent bytes, no connection is checked. */
const FEW_BYTES = 4 * MIB;
/** Reading the send queues takes milliseconds, so they count only when socket buffers take this share of the memory. */
const KERNEL_SHARE = 1 / 16;
const CHECK_MS = 250;
const ACTIVE_MS = 5_000;

/**
 * The memory for the bytes that wait for clients, on all connections of all APIs. A connection may always send within its
 * fair share. For more it waits, round robin, until the sum is below the limit, so a large fan-out gets slower and not
 * larger. While the sum is at the limit, connections that do not read are closed.
 */
export class OutputBudget {
  /** The sum of all accounts. */
  bytes = 0;
  /** Whether the kernel's send queues count, because the memory limit covers them and they have grown large. */
  countsKernel = false;
  readonly accounts = new Set<OutputAccount>();
  readonly #clock: Clock;
  readonly #headroom: Headroom;
  readonly #usedBytes: () => number;
  readonly #waiting = new Set<OutputAccount>();
  #maxBytes = 0;
  /** Whether little memory is in use, whatever the accounts say: a thousand watches may wait for the same bytes. */
  #isAmple = false;
  /** What this tick has admitted. It counts here because the APIs may add it to their accounts only later in the tick. */
  #admitted = 0;
  #isTickDue = false;
  #sentSinceSample = 0;
  #cancelChecks: Cancel | null = null;

  /** `usedBytes` returns the memory that is in use beside the store. */
  constructor(clock: Clock, headroom: Headroom, usedBytes: () => number) {
    this.#usedBytes = usedBytes;
    this.#clock = clock;
    this.#headroom = headroom;
    this.#sample();
  }

  get isOverLimit(): boolean {
    return this.bytes >= this.#maxBytes && !this.#isAmple;
  }

  get isContended(): boolean {
    return this.#waiting.size > 0 || !this.#hasRoom;
  }

  get fairShare(): number {
    const even = (this.#maxBytes * TICK_SHARE) / this.accounts.size;
    return Math.min(MAX_SHARE_BYTES, Math.max(MIN_SHARE_BYTES, even));
  }

  get #tickBytes(): number {
    return Math.min(MAX_TICK_BYTES, this.#maxBytes * TICK_SHARE);
  }

  get #hasRoom(): boolean {
    return (
      this.#admitted < this.#tickBytes && (this.#isAmple || this.bytes + this.#admitted < this.#maxBytes)
    );
  }

  /** Whether a connection may exceed its fair share by `bytes` now. */
  take(bytes: number): boolean {
    if (this.isContended) return false;
    this.#admitted += bytes;
    this.#onNextTick();
    return true;
  }

  enqueue(account: OutputAccount): void {
    this.#waiting.add(account);
    this.#onNextTick();
    this.#startChecks();
  }

  add(bytes: number): void {
    this.bytes += bytes;
    if (bytes < 0 && this.#waiting.size > 0) this.#onNextTick();
    else if (this.bytes > FEW_BYTES) this.#startChecks();
  }

  /** The kernel has taken `bytes`, and may keep them for a long time. */
  onSent(bytes: number): void {
    if ((this.#sentSinceSample += bytes) > MIB) this.#sample();
  }

  #onNextTick(): void {
    if (this.#isTickDue) return;
    this.#isTickDue = true;
    this.#clock.defer(() => {
      this.#isTickDue = false;
      if (this.#admitted > 0) this.#sample();
      this.#admitted = 0;
      for (const account of this.#waiting) {
        if (!this.#hasRoom) break;
        this.#admitted += this.#admitNext(account);
      }
      if (this.#admitted > 0) this.#onNextTick();
    });
  }

  #admitNext(account: OutputAccount): number {
    this.#waiting.delete(account);
    const bytes = account.admitNext();
    if (account.isWaiting) this.#waiting.add(account);
    return bytes;
  }

  /** Slow readers may keep the budget full. A little more goes to the clients that have read all, the last to have spoken first. */
  #admitActive(now: number): void {
    const { usableBytes, sample } = this.#headroom;
    if (this.#usedBytes() > usableBytes * sample.level.activeShare) return;
    const active = [...this.#waiting].filter(
      (account) => account.isEmpty && now - account.heardAt < ACTIVE_MS,
    );
    let left = this.#tickBytes;
    for (const account of active.sort((one, other) => other.heardAt - one.heardAt))
      if (left > 0) left -= this.#admitNext(account);
  }

  #sample(): void {
    const { level, socketBytes } = this.#headroom.sample;
    this.#sentSinceSample = 0;
    this.#maxBytes = this.#headroom.usableBytes * level.unsentShare;
    this.countsKernel =
      socketBytes > this.#headroom.usableBytes * KERNEL_SHARE * (this.countsKernel ? 0.5 : 1);
    this.#isAmple =
      this.bytes > this.#maxBytes / 2 &&
      !this.countsKernel &&
      this.#usedBytes() < this.#headroom.usableBytes * level.ampleShare;
    if (this.countsKernel) this.#startChecks();
  }

  #startChecks(): void {
    this.#cancelChecks ??= every(this.#clock, CHECK_MS, () => this.#check());
  }

  #check(): void {
    this.#sample();
    const queues = this.countsKernel ? sendQueues() : null;
    const now = this.#clock.monotonicNow();
    const unread = [...this.accounts].filter((account) => account.check(now, queues) === 'unread');
    if (this.isOverLimit) {
      for (const account of unread) account.drop();
      this.#admitActive(now);
    }
    if (this.#waiting.size > 0) this.#onNextTick();
    else if (this.bytes <= FEW_BYTES && (!this.countsKernel || this.accounts.size === 0)) {
      this.#cancelChecks?.();
      this.#cancelChecks = null;
    }
  }
}
