// `OutputBudget` limits the unsent bytes of all connections. An answer that has to wait keeps only its request, or the
// position from which it will continue, and its data is read from the store when its turn comes. A waiting answer must
// not hold bytes of the budget that only its own progress can free. Otherwise waiting answers could fill the budget,
// and each of them would wait forever for another to free some bytes.
//
// With cgroups of version 2, the kernel's send queues count against the memory limit, and Node.js can neither read nor
// limit them. The budget therefore includes these queues once socket buffers take more than a sixteenth of the usable
// memory. A byte that the server has written to a socket then still counts as unsent. It stops counting when the
// kernel's table of sockets, `/proc/self/net/tcp`, shows that the byte has left the send queue.
//
// The table of sockets is also the only way to tell a client that receives slowly from a client that has stalled. The
// kernel asks the server for more bytes only when a third of the send queue has left, so until then both clients look
// the same to Node.js. The table lists every socket of the network namespace and can be long, so the budget reads it in
// the thread pool. The more sockets other programs have, the longer the budget pauses before it reads the table again.
// A client counts as stalled only if two samples of the table show no progress, and only for the time between those
// samples. A long table therefore delays the closing of a stalled connection, but never causes a slow connection to be
// closed.
import type { Cancel, Clock } from '@seaworthy/core';
import { every } from '@seaworthy/replica/internal';

import { readSendQueues, type ReadSendQueues } from '../util/send-queues.ts';
import type { Headroom } from './headroom.ts';
import { UNREAD_MS, type OutputAccount } from './output-account.ts';

const MIB = 1_048_576;
/** The bounds of a connection's fair share. */
const MIN_SHARE_BYTES = 4_096;
const MAX_SHARE_BYTES = MIB;
/**
 * One tick of the event loop admits this fraction of the limit within the connections' fair shares, and the same amount
 * again beyond those shares. Encoding leaves several times that much garbage, and the garbage collector and the peers
 * get time only between ticks.
 */
const TICK_SHARE = 1 / 12;
const MAX_TICK_BYTES = 8 * MIB;
/** The fraction of the memory that is reserved for answers that would otherwise wait behind longer answers. */
const RESERVE_SHARE = 1 / 32;
/**
 * A connection may use this fraction of the remaining reserve, as with the dynamic thresholds of a network switch's
 * shared buffer. However many answers of one size draw on the reserve, shorter answers still fit.
 */
const SHARE_OF_FREE_RESERVE = 1 / 16;
export const MAX_RESERVED_BYTES: number = MIB / 2;
/** With more unsent bytes than this, the connections are checked even if no socket is full. */
const FEW_BYTES = 4 * MIB;
/** Reading the send queues is costly, so they count only when socket buffers take this share of the memory. */
const KERNEL_SHARE = 1 / 16;
const CHECK_MS = 250;
const READERS_CHECK_MS = 1_000;
/**
 * The kernel's socket table also lists the sockets of other programs. Each such socket delays the next reading of the
 * table by this long, so that the readings take about 2 % of a core however many sockets there are. While memory is
 * short, the readings may take ten times as much CPU.
 */
const MS_PER_OTHER_SOCKET = { usually: 0.2, whileShort: 0.02 };
const ACTIVE_MS = 5_000;

/**
 * The memory budget for the bytes that wait to be sent to clients, across all connections and APIs. A connection may
 * always send within its fair share. To send more, it waits in round-robin order until the total is below the limit, so
 * a large fan-out takes more time rather than more memory. Shorter answers draw on a reserve and overtake the waiting
 * answers. While the total is at the limit, connections whose clients do not read are closed.
 */
export class OutputBudget {
  /** The sum of all accounts. */
  bytes = 0;
  /** The part of the reserve that is in use. */
  reservedBytes = 0;
  /** How many connections, streams and answers were dropped. */
  drops = 0;
  onDrop: (message: string) => void = () => undefined;
  /** Whether the kernel's send queues count, because the memory limit covers them and they have grown large. */
  countsKernel = false;
  readonly accounts = new Set<OutputAccount>();
  readonly #clock: Clock;
  readonly #headroom: Headroom;
  readonly #usedBytes: () => number;
  readonly #waiting = new Set<OutputAccount>();
  /** The bytes of the long answers that each connection has begun in this tick. */
  readonly #turnBytes = new Map<OutputAccount, number>();
  readonly #readQueues: ReadSendQueues;
  /** When the latest reading of the send queues ended, or Infinity while a reading is in progress. */
  #readAt = -Infinity;
  #otherSockets = 0;
  #maxBytes = 0;
  /**
   * Whether little memory is really in use. The accounts may overstate it, because a thousand watches may wait for
   * the same bytes.
   */
  #isAmple = false;
  /**
   * The bytes admitted in this tick. They are counted here because the APIs may not add them to their accounts until
   * later in the tick.
   */
  #admitted = 0;
  #isTickDue = false;
  #sentSinceSample = 0;
  #cancelChecks: Cancel | null = null;

  /** `usedBytes` returns the memory that is in use outside the store. */
  constructor(
    clock: Clock,
    headroom: Headroom,
    usedBytes: () => number,
    readQueues: ReadSendQueues = readSendQueues,
  ) {
    this.#readQueues = readQueues;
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

  /** How much of the reserve one connection may use now. */
  get reserveShare(): number {
    const free = this.#headroom.usableBytes * RESERVE_SHARE - this.reservedBytes;
    return Math.min(MAX_RESERVED_BYTES, free * SHARE_OF_FREE_RESERVE);
  }

  /** Whether little memory is in use outside the store. */
  get hasSpareMemory(): boolean {
    return this.#usedBytes() < this.#headroom.usableBytes * this.#headroom.sample.level.ampleShare;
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
    if (account.nextBytes === undefined) return;
    this.#waiting.add(account);
    this.#onNextTick();
    this.startChecks();
  }

  turnBytesOf(account: OutputAccount): number {
    return this.#turnBytes.get(account) ?? 0;
  }

  countTurn(account: OutputAccount, bytes: number): void {
    this.#turnBytes.set(account, this.turnBytesOf(account) + bytes);
    this.#onNextTick();
  }

  reportDrop(message: string): void {
    this.drops++;
    this.onDrop(message);
  }

  add(bytes: number): void {
    this.bytes += bytes;
    if (bytes < 0 && this.#waiting.size > 0) this.#onNextTick();
    else if (this.bytes > FEW_BYTES) this.startChecks();
  }

  /** Records that the kernel has accepted `bytes`, which it may keep for a long time. */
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
      for (const account of this.#turnBytes.keys()) if (account.waitsForLink) this.#waiting.add(account);
      this.#turnBytes.clear();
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
    if (account.nextBytes !== undefined) this.#waiting.add(account);
    return bytes;
  }

  /**
   * Slow readers may keep the budget full. Clients that have read all their answers may therefore exceed the budget a
   * little, beginning with the client that sent a request most recently.
   */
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
    this.#isAmple = this.bytes > this.#maxBytes / 2 && !this.countsKernel && this.hasSpareMemory;
    if (this.countsKernel) this.startChecks();
  }

  startChecks(): void {
    this.#cancelChecks ??= every(this.#clock, CHECK_MS, () => this.#check());
  }

  #check(): void {
    this.#sample();
    const now = this.#clock.monotonicNow();
    for (const account of this.accounts) account.refresh(now);
    const needsReading = [...this.accounts].some((account) => this.countsKernel || account.isLagging);
    if (needsReading && now - this.#readAt >= this.#readingPauseMs) this.#checkReaders(now);
    if (this.isOverLimit) this.#admitActive(now);
    const delayed = [...this.accounts].filter(
      (account) => account.delayedReads > 0 || this.#waiting.has(account),
    );
    for (const account of delayed) if (!account.waitsForClient) account.multiplexer?.onDelay?.();
    if (delayed.length + this.#waiting.size > 0) return this.#onNextTick();
    if (this.bytes > FEW_BYTES || this.reservedBytes > 0 || needsReading) return;
    this.#cancelChecks?.();
    this.#cancelChecks = null;
  }

  get #readingPauseMs(): number {
    const { usually, whileShort } = MS_PER_OTHER_SOCKET;
    const forOthers = this.#otherSockets * (this.countsKernel || this.isOverLimit ? whileShort : usually);
    // Shorten the pause by half a check interval. A reading ends just after a check, so a full pause would narrowly
    // miss the check at which the next reading is due.
    return Math.max(forOthers, (this.countsKernel ? CHECK_MS : READERS_CHECK_MS) - CHECK_MS / 2);
  }

  /** Reads the kernel's send queues, and closes the connections whose clients do not read. */
  #checkReaders(beganAt: number): void {
    this.#readAt = Infinity;
    for (const account of this.accounts) account.beginReading();
    this.#readQueues((queues) => {
      const now = (this.#readAt = this.#clock.monotonicNow());
      this.#otherSockets = Math.max(0, queues.sockets - this.accounts.size);
      const { isOverLimit } = this;
      for (const account of this.accounts) {
        const isShort = isOverLimit || account.delaysLists;
        const limitMs = isShort ? UNREAD_MS : account.maxUnreadMs;
        if (account.measureUnreadMs(beganAt, now, queues) >= limitMs)
          account.drop(`it read nothing for ${limitMs} ms${isShort ? ' while memory was short' : ''}`);
      }
    });
  }
}
