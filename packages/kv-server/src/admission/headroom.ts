import { usedBytes } from '../util/used-bytes.ts';

/** What a process takes besides its objects and buffers: code, stacks and the young generation. */
const UNCOUNTED_BYTES = 64 * 1_048_576;
/** The allocator wastes some of the rest, and memory grows between two checks. */
const USABLE_SHARE = 0.9;

/** The kernel's limit also covers the allocator's waste, which only the resident memory shows. */
const RESIDENT_SHARE = 0.9;
// The thresholds that the comment of `Headroom` explains.
const SHORT_SHARE = 0.75;
const ANSWERS_SHARE = 0.5;
const BACKUPS_SHARE = 0.25;
/** Above this share, answers that clients do not read are dropped. It keeps them from making memory short for the others. */
const UNSENT_SHARE = 0.125;
const FEW_WAITING = 16;
const LONG_ANSWER_BYTES = 65_536;
const GRACE_BYTES = 16 * 1_048_576;

/**
 * Memory-based admission control for work whose size no option limits (long answers and open backups), so
 * that it cannot get the process killed. A server has one. The thresholds are shares of the usable memory, in
 * two stages:
 *
 * - Memory is short above `SHORT_SHARE`, which leaves running work space to grow. Sorted ranges of etcd's API
 *   are queued. Read answers of `LONG_ANSWER_BYTES` or more are refused after `GRACE_BYTES` of them, which
 *   lets reads in flight finish.
 * - Memory is exhausted above 100 %, or when the resident memory is near the limit. Sorted ranges are refused, and
 *   open backups and long answers end.
 *
 * A store that fills the memory by itself must still be read and backed up. So one range may always run and
 * `FEW_WAITING` may wait; answers are refused only if more than `ANSWERS_SHARE` is in use beside the store,
 * and backups end only above `BACKUPS_SHARE`. Reservations of ranges count as used memory, except for those
 * two shares and for answers, which already exist.
 */
export class Headroom {
  readonly #usableBytes: number;
  readonly #used: () => number;
  readonly #resident: () => number;
  readonly #maxResidentBytes: number;
  #reserved = 0;
  /** Bytes of the long answers since memory became short. */
  #overdrawn = 0;
  /** The oldest first. */
  readonly #waiting: { readonly bytes: number; readonly begin: () => void }[] = [];

  /** `memoryBytes` is the server's memory limit; without it nothing is refused. Tests replace `used`. */
  constructor(memoryBytes = Infinity, used: () => number = usedBytes, resident?: () => number) {
    this.#resident = resident ?? (() => 0);
    this.#maxResidentBytes = memoryBytes * RESIDENT_SHARE;
    this.#usableBytes = (memoryBytes - UNCOUNTED_BYTES) * USABLE_SHARE;
    // Pages that were returned to the kernel count as used until the next garbage collection.
    this.#used = resident === undefined ? used : () => Math.min(used(), resident() - UNCOUNTED_BYTES);
  }

  /** Whether the resident memory is near the limit. */
  get isNearLimit(): boolean {
    return this.#maxResidentBytes < Infinity && this.#resident() > this.#maxResidentBytes;
  }

  /** Whether used plus reserved memory exceeds the usable memory. */
  get isExhausted(): boolean {
    return this.#usableBytes < Infinity && (this.spareBytes < 0 || this.isNearLimit);
  }

  /** The usable memory that is neither used nor reserved. */
  get spareBytes(): number {
    return this.#usableBytes - this.#used() - this.#reserved;
  }

  /** Whether memory is exhausted, and not because of `storeBytes` alone. */
  isExhaustedBeside(storeBytes: number): boolean {
    return this.isExhausted && this.#isInUseBeside(storeBytes);
  }

  #isInUseBeside(storeBytes: number): boolean {
    return this.#used() - storeBytes > this.#usableBytes * BACKUPS_SHARE;
  }

  /**
   * The limit of `UnsentAnswers`. There is none while little memory is in use, because a thousand watches may wait for the
   * same bytes. Near the limit it is 0, or unread answers could get those of other clients refused for good.
   */
  maxUnsentBytes(storeBytes: number): number {
    if (!this.#isInUseBeside(storeBytes)) return Infinity;
    return this.isNearLimit ? 0 : this.#usableBytes * UNSENT_SHARE;
  }

  /**
   * Whether an answer of `bytes` may be buffered for its client. Per-connection limits do not bound the sum.
   */
  admitsAnswer(bytes: number, store: { readonly heldBytes: number }): boolean {
    if (bytes < LONG_ANSWER_BYTES || this.#usableBytes === Infinity) return true;
    const used = this.#used();
    const isShort =
      used - store.heldBytes > this.#usableBytes * (this.isNearLimit ? BACKUPS_SHARE : ANSWERS_SHARE) &&
      (used > this.#usableBytes * SHORT_SHARE || this.isNearLimit);
    this.#overdrawn = isShort ? this.#overdrawn + bytes : 0;
    return this.#overdrawn <= GRACE_BYTES;
  }

  /** Whether memory is exhausted and the queue is long, so that further work is refused. */
  get #isOverrun(): boolean {
    return this.#waiting.length >= FEW_WAITING && this.isExhausted;
  }

  /**
   * Runs `work` with `bytes` reserved. Waits until they fit, or no other work is
   * running. Returns null without running `work` if memory is exhausted and the queue is long: finished
   * answers may not have been sent yet.
   */
  async withReservation<T>(bytes: number, work: () => Promise<T>): Promise<T | null> {
    if (this.#isOverrun) return null;
    if (this.#waiting.length > 0 || !this.#tryReserve(bytes))
      await new Promise<void>((begin) => this.#waiting.push({ bytes, begin }));
    try {
      return this.#isOverrun ? null : await work();
    } finally {
      this.#reserved -= bytes;
      while (this.#waiting[0] !== undefined && this.#tryReserve(this.#waiting[0].bytes))
        this.#waiting.shift()?.begin();
    }
  }

  #tryReserve(bytes: number): boolean {
    const fits =
      this.#reserved === 0 ||
      this.#usableBytes === Infinity ||
      this.#used() + this.#reserved + bytes <= this.#usableBytes * SHORT_SHARE;
    if (fits) this.#reserved += bytes;
    return fits;
  }
}
