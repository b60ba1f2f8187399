const LEAST_BYTES = 256;
/** Limit on the total size of pooled buffers. */
const MAX_SPARE_BYTES = 4_194_304;

/**
 * A buffer pool for outgoing frames. Allocating a buffer for each frame costs more than filling it, and V8
 * runs a full garbage collection after every few dozen megabytes of such allocations.
 */
export class FramePool {
  /** Free buffers, indexed by the base-2 logarithm of their size. */
  readonly #spare: ArrayBufferLike[][] = Array.from({ length: 33 }, () => []);
  #spareBytes = 0;

  /** The buffer still holds data sent to other clients, so the caller must overwrite every byte. */
  readonly take = (length: number): Uint8Array => {
    if (length > MAX_SPARE_BYTES / 4) return Buffer.allocUnsafeSlow(length);
    const power = powerFor(length);
    const spare = this.#spare[power]?.pop();
    this.#spareBytes -= spare?.byteLength ?? 0;
    return Buffer.from(spare ?? Buffer.allocUnsafeSlow(2 ** power).buffer, 0, length);
  };

  /** Gives a frame that came from {@link take} back to the pool. The frame must not be used afterwards. */
  give({ length, buffer }: Uint8Array): void {
    if (length > MAX_SPARE_BYTES / 4) return;
    // Empty a full pool, so that sizes no longer in demand do not occupy it for ever.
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
