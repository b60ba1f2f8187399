import { Buffer } from 'node:buffer';

import { copyOf } from './values.ts';

const BLOCK_BYTES = 64 * 1024;
const MAX_POOLED_BYTES = BLOCK_BYTES / 8;

/**
 * Copies commands into shared blocks. A separate allocation for each command would cost more than the whole rest of a
 * proposal.
 */
export class CommandPool {
  #block = new ArrayBuffer(0);
  #used = 0;

  /** The copy of a `Buffer` is a `Buffer` too, because a state machine may use the methods of `Buffer`. */
  copy(command: Uint8Array): Uint8Array {
    const { length } = command;
    if (length > MAX_POOLED_BYTES) return copyOf(command);
    if (this.#used + length > this.#block.byteLength) {
      this.#block = new ArrayBuffer(BLOCK_BYTES);
      this.#used = 0;
    }
    const copy =
      command instanceof Buffer
        ? Buffer.from(this.#block, this.#used, length)
        : new Uint8Array(this.#block, this.#used, length);
    copy.set(command);
    // Aligned, so that wider typed arrays can view it.
    this.#used += (length + 7) & ~7;
    return copy;
  }
}
