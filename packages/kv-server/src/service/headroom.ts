import { usedBytes } from '../used-bytes.ts';

/** What a process takes besides its objects and buffers: code, stacks and the young generation. */
const UNCOUNTED_BYTES = 64 * 1_048_576;
/** The allocator wastes some of the rest, and memory grows between two checks. */
const USABLE_SHARE = 0.9;

/** The memory that is left for work whose size no option limits: long answers and open backups. */
export class Headroom {
  readonly #usableBytes: number;
  readonly #used: () => number;
  #reserved = 0;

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

  /** Runs `work`, which says through `reserve` how many more bytes it is going to need. They are free again when it ends. */
  async during<T>(work: (reserve: (bytes: number) => void) => Promise<T>): Promise<T> {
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
