const LEAST_BYTES = 256;
/** Of all memory that waits to be used again. */
const MAX_SPARE_BYTES = 4_194_304;

/**
 * Memory for frames, used again once they were sent. New memory for each would cost more than filling it, and V8 collects all garbage
 * whenever some dozens of megabytes of it were taken.
 */
export class FramePool {
  /** By the power of two that is their size. */
  readonly #spare: ArrayBufferLike[][] = Array.from({ length: 33 }, () => []);
  #spareBytes = 0;

  /** Holds what was sent to others: every byte must be written. */
  readonly take = (length: number): Uint8Array => {
    if (length > MAX_SPARE_BYTES / 4) return Buffer.allocUnsafeSlow(length);
    const power = powerFor(length);
    const spare = this.#spare[power]?.pop();
    this.#spareBytes -= spare?.byteLength ?? 0;
    return Buffer.from(spare ?? Buffer.allocUnsafeSlow(2 ** power).buffer, 0, length);
  };

  /** Nobody looks any more at a frame that was taken here. */
  give({ length, buffer }: Uint8Array): void {
    if (length > MAX_SPARE_BYTES / 4) return;
    // Sizes that nobody asks for any more must not keep the room.
    if (this.#spareBytes + buffer.byteLength > MAX_SPARE_BYTES) {
      for (const spare of this.#spare) spare.length = 0;
      this.#spareBytes = 0;
    }
    this.#spare[powerFor(length)]?.push(buffer);
    this.#spareBytes += buffer.byteLength;
  }
}

function powerFor(length: number): number {
  return 32 - Math.clz32(Math.max(LEAST_BYTES, length) - 1);
}
