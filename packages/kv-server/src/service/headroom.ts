import { usedBytes } from '../used-bytes.ts';

/** What a process takes besides its objects and buffers: code, stacks and the young generation. */
const UNCOUNTED_BYTES = 64 * 1_048_576;
/** The allocator wastes some of the rest, and memory grows between two checks. */
const USABLE_SHARE = 0.9;
/** Further work begins only below this share of the usable memory, so that work under way has room to grow. */
const BEGINNING_SHARE = 0.75;
/** So many may wait even if memory has run out: a store that fills the memory must still serve reads. */
const FEW_WAITING = 16;
/** Shorter answers are always given, and so many bytes of longer ones after memory has become short, so that reads under way can end. */
const LONG_ANSWER_BYTES = 65_536;
const GRACE_BYTES = 16 * 1_048_576;

type Work<T> = (reserve: (bytes: number) => void) => Promise<T>;

/** The memory that is left for work whose size no option limits: long answers and open backups. */
export class Headroom {
  readonly #usableBytes: number;
  readonly #used: () => number;
  #reserved = 0;
  /** Bytes of the long answers since memory became short. */
  #overdrawn = 0;
  /** The oldest first. */
  readonly #waiting: { readonly bytes: number; readonly begin: () => void }[] = [];

  /** `memoryBytes`: what the server may use; without it there is always room. `used` is given by tests. */
  constructor(memoryBytes = Infinity, used: () => number = usedBytes) {
    this.#usableBytes = (memoryBytes - UNCOUNTED_BYTES) * USABLE_SHARE;
    this.#used = used;
  }

  /** Whether the memory in use, and what is reserved, is more than there is. */
  get isExhausted(): boolean {
    return this.#usableBytes < Infinity && this.#used() + this.#reserved > this.#usableBytes;
  }

  /** Whether memory has run out, and not for the `storeBytes` alone: a store that fills the memory must still allow a backup. */
  isExhaustedBeside(storeBytes: number): boolean {
    return this.isExhausted && this.#used() - storeBytes > this.#usableBytes / 4;
  }

  /** Whether a read may keep an answer of so many `bytes` until its client takes it. Each connection has a limit, but not their sum. */
  admitsAnswer(bytes: number, store: { readonly heldBytes: number }): boolean {
    if (bytes < LONG_ANSWER_BYTES || this.#usableBytes === Infinity) return true;
    const used = this.#used();
    const isShort =
      used > this.#usableBytes * BEGINNING_SHARE && used - store.heldBytes > this.#usableBytes / 2;
    this.#overdrawn = isShort ? this.#overdrawn + bytes : 0;
    return this.#overdrawn <= GRACE_BYTES;
  }

  /** Whether memory has run out while many wait for their turn, so that no more should. */
  get #isOverrun(): boolean {
    return this.#waiting.length >= FEW_WAITING && this.isExhausted;
  }

  /**
   * Like {@link during}, with `bytes` reserved from the start. Waits until there is room for them, or no other work is under way.
   * Returns null without running `work` if memory has run out and many wait: finished answers may not have been sent yet.
   */
  async inTurn<T>(bytes: number, work: Work<T>): Promise<T | null> {
    if (this.#isOverrun) return null;
    if (this.#waiting.length > 0 || !this.#tryReserve(bytes))
      await new Promise<void>((begin) => this.#waiting.push({ bytes, begin }));
    try {
      return this.#isOverrun ? null : await this.during(work);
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
      this.#used() + this.#reserved + bytes <= this.#usableBytes * BEGINNING_SHARE;
    if (fits) this.#reserved += bytes;
    return fits;
  }

  /** Runs `work`, which says through `reserve` how many more bytes it is going to need. They are free again when it ends. */
  async during<T>(work: Work<T>): Promise<T> {
    let own = 0;
    try {
      return await work((bytes) => {
        own += bytes;
        this.#reserved += bytes;
      });
    } finally {
      this.#reserved -= own;
    }
  }
}
