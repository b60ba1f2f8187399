import { Slab } from '../util/slab.ts';
import { WireError } from './errors.ts';
import { writeFloat64 } from './numbers.ts';

const SHARED_BYTES = 4_096;
const CONTINUES = 0x80;
const MAX_INT32 = 0x7fff_ffff;
/**
 * The largest ratio of buffer size to content at which `finish` returns a view instead of a copy.
 */
const MAX_OVERHEAD = 1.25;

const MAX_POOLED = 16;
const NOTHING = new Uint8Array(0);

/**
 * A pool of scratch buffers. Most output is short, and allocating a buffer for it would dominate
 * the cost.
 */
const shared: Uint8Array<ArrayBuffer>[] = [];

/** V8 keeps arrays of up to this many bytes in its heap, where they cost little. */
const HEAP_BYTES = 64;
/** A small slab, because one retained piece keeps the whole slab alive. */
const slab = new Slab(SHARED_BYTES);

/**
 * One large pooled buffer for a page of keys, which is copied elsewhere as soon as it is complete.
 */
let spare: Uint8Array<ArrayBuffer> | null = null;
const MAX_SPARE_BYTES = 2_097_152;

/**
 * Appends numbers and byte strings to a growing buffer, in the encoding that {@link ByteReader}
 * reads.
 *
 * @internal
 */
export class ByteWriter {
  #bytes: Uint8Array<ArrayBuffer>;
  #isShared: boolean;
  #length = 0;

  /** If the output will be large, giving a `capacity` avoids copying as the buffer grows. */
  constructor(capacity = 0) {
    this.#isShared = capacity <= SHARED_BYTES;
    this.#bytes = this.#isShared ? (shared.pop() ?? new Uint8Array(SHARED_BYTES)) : new Uint8Array(capacity);
  }

  /**
   * Creates a writer that must be finished with {@link finishInto}, which hands its buffer on to the next such writer.
   */
  static passing(capacity = 0): ByteWriter {
    if (capacity <= SHARED_BYTES || spare === null) return new ByteWriter(capacity);
    const writer = new ByteWriter();
    writer.#moveTo(spare);
    spare = null;
    return writer;
  }

  get length(): number {
    return this.#length;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  /**
   * Writes a whole number from 0 to 2^53 - 1, with seven bits per byte and the lowest bits first. Throws {@link
   * WireError} for any other number.
   */
  uint(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0)
      throw new WireError('invalid_request', `expected a whole number from 0 to 2^53 - 1, got ${value}`);
    this.#reserve(8);
    const bytes = this.#bytes;
    let at = this.#length;
    let rest = value;
    // Bit operations are many times faster, but work only on 32 bits.
    for (; rest > MAX_INT32; rest = Math.floor(rest / CONTINUES))
      bytes[at++] = (rest % CONTINUES) + CONTINUES;
    let low = rest | 0;
    for (; low >= CONTINUES; low >>= 7) bytes[at++] = low | CONTINUES;
    bytes[at++] = low;
    this.#length = at;
  }

  float(value: number): void {
    this.#reserve(8);
    writeFloat64(this.#bytes, this.#length, value);
    this.#length += 8;
  }

  /** Writes the length of `value`, followed by its bytes. */
  bytes(value: Uint8Array): void {
    this.uint(value.length);
    this.raw(value, 0, value.length);
  }

  /** Bytes from `start` to `end` of `source`, without their length. */
  raw(source: Uint8Array, start: number, end: number): void {
    this.#reserve(end - start);
    const whole = start === 0 && end === source.length;
    this.#bytes.set(
      whole ? source : new Uint8Array(source.buffer, source.byteOffset + start, end - start),
      this.#length,
    );
    this.#length += end - start;
  }

  /**
   * Returns the output. The caller may keep it for a long time, so it retains either a slab of 4 KiB or little more
   * memory than its own size.
   */
  finish(): Uint8Array {
    if (this.#isShared) {
      const written = this.#copy();
      this.#moveTo(written);
      return written;
    }
    const isTight = this.#length * MAX_OVERHEAD >= this.#bytes.length;
    return isTight ? this.#bytes.subarray(0, this.#length) : this.#bytes.slice(0, this.#length);
  }

  /** Finishes by appending the output to `other`, without an intermediate copy. */
  finishInto(other: ByteWriter): void {
    other.raw(this.#bytes, 0, this.#length);
    if (!this.#isShared && this.#bytes.length <= MAX_SPARE_BYTES) spare = this.#bytes;
    // Further use of this writer must not touch the buffer, which the next writer now owns.
    this.#moveTo(NOTHING);
    this.#length = 0;
  }

  #copy(): Uint8Array<ArrayBuffer> {
    if (this.#length <= HEAP_BYTES) return this.#bytes.slice(0, this.#length);
    const copy = slab.take(this.#length);
    copy.set(this.#bytes.subarray(0, this.#length));
    return copy;
  }

  #reserve(more: number): void {
    const needed = this.#length + more;
    if (needed <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#moveTo(larger);
  }

  #moveTo(bytes: Uint8Array<ArrayBuffer>): void {
    if (this.#isShared && shared.length < MAX_POOLED) shared.push(this.#bytes);
    this.#isShared = false;
    this.#bytes = bytes;
  }
}
