import { FRAME_HEADER_BYTES, writeFrameHeader } from './frames.ts';

const SLAB_BYTES = 65_536;
/** Smaller chunks are copied into the slab, because a separate write costs more than the copy. */
const LARGE_BYTES = 4_096;

/** A slab allocator shared by all connections. It only appends, so bytes are never overwritten. */
let slab: Buffer = Buffer.allocUnsafeSlow(SLAB_BYTES);
let used = 0;
const NO_SLAB = Buffer.alloc(0);

/**
 * The pending output of one connection. Large chunks are not copied, because many connections may send the same bytes.
 */
export class OutgoingBytes {
  #pieces: Uint8Array[] = [];
  /** The piece that is being written: a part of `#slab`. */
  #slab: Buffer = NO_SLAB;
  #start = 0;
  #end = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Begins a frame, whose payload is to be added next. */
  begin(payloadBytes: number, type: number, flags: number, stream: number): void {
    const at = this.#reserve(FRAME_HEADER_BYTES);
    writeFrameHeader(this.#slab, at, payloadBytes, type, flags, stream);
  }

  /** Appends bytes, which the caller must not modify afterwards. */
  add(bytes: Uint8Array): void {
    if (bytes.length < LARGE_BYTES) {
      // Reserve before reading `#slab`, because reserving may replace the slab.
      const at = this.#reserve(bytes.length);
      return this.#slab.set(bytes, at);
    }
    this.#seal();
    this.#pieces.push(bytes);
    this.#length += bytes.length;
  }

  /** Returns the pending chunks and clears the buffer. */
  take(): readonly Uint8Array[] {
    this.#seal();
    const pieces = this.#pieces;
    this.#pieces = [];
    // Otherwise each idle connection would keep the slab of its last frame.
    this.#slab = NO_SLAB;
    this.#length = 0;
    return pieces;
  }

  /** Returns where in `#slab` the given number of bytes can be written. */
  #reserve(bytes: number): number {
    const isFull = used + bytes > SLAB_BYTES;
    if (isFull || slab !== this.#slab || used !== this.#end) {
      this.#seal();
      if (isFull) {
        slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
        used = 0;
      }
      this.#slab = slab;
      this.#start = used;
    }
    const at = used;
    used += bytes;
    this.#end = used;
    this.#length += bytes;
    return at;
  }

  #seal(): void {
    if (this.#end > this.#start) this.#pieces.push(this.#slab.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }
}
