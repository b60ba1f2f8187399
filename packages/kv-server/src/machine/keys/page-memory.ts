/**
 * Pages below this size come from the process's ordinary allocator instead of being mapped. Only small stores have such
 * pages.
 */
const MIN_MAPPED_BYTES = 65_536;
/**
 * Mapped memory is allocated in multiples of this size, so that pages of similar size can reuse it. The unused
 * remainder is never written, so it does not become resident.
 */
const STEP_BYTES = 16_384;
const MAX_IDLE_BYTES = 4 * 1_048_576;
/**
 * The most pages that one store maps. Linux allows a process 65,530 mappings by default, and two stores exist at once
 * while a snapshot is restored.
 */
const MAX_MAPPED_PAGES = 24_000;

/**
 * Allocates the memory of record pages. V8 maps a resizable `ArrayBuffer` directly from the kernel, so its memory can
 * be returned to the kernel. Any other buffer comes from `malloc`. Long-lived pages between short-lived requests would
 * fragment the heap of `malloc`, which then hardly ever shrinks.
 */
export class PageMemory {
  /** Freed memory that is still resident, the oldest first. Reusing it saves page faults. */
  readonly #idle: ArrayBuffer[] = [];
  #idleBytes = 0;

  /** Returns at least `bytes` of uninitialized memory. `pages` is the number of pages that the store has. */
  allocate(bytes: number, pages: number): ArrayBuffer {
    if (bytes < MIN_MAPPED_BYTES || pages > MAX_MAPPED_PAGES) return Buffer.allocUnsafeSlow(bytes).buffer;
    const size = Math.ceil(bytes / STEP_BYTES) * STEP_BYTES;
    const at = this.#idle.findLastIndex(({ byteLength }) => byteLength === size);
    if (at === -1) return new ArrayBuffer(size, { maxByteLength: size });
    this.#idleBytes -= size;
    return this.#idle.splice(at, 1)[0] as ArrayBuffer;
  }

  /** Frees memory. No view of it may remain. */
  free(memory: ArrayBuffer): void {
    if (!memory.resizable) return;
    this.#idle.push(memory);
    this.#idleBytes += memory.byteLength;
    while (this.#idleBytes > MAX_IDLE_BYTES) {
      const oldest = this.#idle.shift() as ArrayBuffer;
      const { byteLength } = oldest;
      this.#idleBytes -= byteLength;
      // Shrinking the buffer returns its memory to the kernel without a garbage collection. The size is then
      // restored, because an empty buffer would not prompt V8 to collect it, and only that removes its mapping.
      oldest.resize(0);
      oldest.resize(byteLength);
    }
  }
}
