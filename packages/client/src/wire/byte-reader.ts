import { WireError } from './errors.ts';
import { readFloat64 } from './numbers.ts';

const CONTINUES = 0x80;
/** The place value of the eighth byte of an encoded number. No safe integer needs a ninth byte. */
const LAST_FACTOR = 2 ** 49;

/**
 * Reads the encoding of {@link ByteWriter}. Throws {@link WireError} on malformed input. Byte
 * strings are views.
 *
 * @internal
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #buffer: ArrayBufferLike | null = null;
  readonly #lastFactor: number;
  #at = 0;

  /**
   * `takesOverlong` accepts numbers with more than eight bytes, and is only for `decodeLoggedTransaction`. A number of
   * about 150 bytes or more is then read as NaN.
   */
  constructor(bytes: Uint8Array, takesOverlong = false) {
    this.#bytes = bytes;
    this.#lastFactor = takesOverlong ? Infinity : LAST_FACTOR;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  byte(): number {
    const value = this.#bytes[this.#at];
    if (value === undefined) throw tooShort();
    this.#at++;
    return value;
  }

  uint(): number {
    const first = this.byte();
    if (first < CONTINUES) return first;
    let value = first - CONTINUES;
    for (let factor = CONTINUES; ; factor *= CONTINUES) {
      const byte = this.byte();
      value += (byte % CONTINUES) * factor;
      if (value > Number.MAX_SAFE_INTEGER || factor > this.#lastFactor)
        throw new WireError('invalid_request', 'a number is too large');
      if (byte < CONTINUES) {
        // Every number has only one valid encoding.
        if (byte === 0) throw new WireError('invalid_request', 'a number ends with a zero');
        return value;
      }
    }
  }

  float(): number {
    if (this.#at + 8 > this.#bytes.length) throw tooShort();
    const value = readFloat64(this.#bytes, this.#at);
    this.#at += 8;
    return value;
  }

  bytes(): Uint8Array {
    return this.raw(this.uint());
  }

  /** The next `length` bytes, as a view. */
  raw(length: number): Uint8Array {
    return this.view(this.skip(length), length);
  }

  /** Skips `length` bytes. Returns their offset, for {@link view}. */
  skip(length: number): number {
    const start = this.#at;
    if (length > this.#bytes.length - start) throw tooShort();
    this.#at += length;
    return start;
  }

  /** A view of bytes that were skipped. */
  view(start: number, length: number): Uint8Array {
    // Faster than `subarray`, and never a Node buffer, whose `slice` does not copy.
    this.#buffer ??= this.#bytes.buffer;
    return new Uint8Array(this.#buffer, this.#bytes.byteOffset + start, length);
  }

  /** Asserts that nothing is left over. */
  end(): void {
    if (!this.isAtEnd) throw new WireError('invalid_request', 'bytes are left over at the end');
  }
}

function tooShort(): WireError {
  return new WireError('invalid_request', 'the bytes end too early');
}
