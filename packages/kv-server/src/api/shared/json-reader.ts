import { isUtf8 } from 'node:buffer';

import { ApiError } from './api-error.ts';
import type { Work } from './work.ts';

/** Bytes parsed before yielding to the event loop. */
export const PIECE_BYTES = 65_536;
const MAX_SPACE_BYTES = 1_024;
/** Maximum length of a number, `true`, `false` or `null`. */
const MAX_SCALAR_BYTES = 32;
const LONG_INTEGER = /^-?\d{16,}$/;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const SPACE = 0x20;
const LETTER_U = 0x75;
const ESCAPED = new Map(
  [...'"\\/bfnrt'].map((name, at) => [name.charCodeAt(0), '"\\/\b\f\n\r\t'.charCodeAt(at)]),
);
const HIGH_SURROGATE = 0xd800;
const LOW_SURROGATE = 0xdc00;
const AFTER_SURROGATES = 0xe000;
const NO_DIGIT = 16;
/** The value of each byte as a hexadecimal digit. */
const HEX = Uint8Array.from({ length: 256 }, (_, byte) => {
  const digit = '0123456789abcdef'.indexOf(String.fromCharCode(byte).toLowerCase());
  return digit < 0 ? NO_DIGIT : digit;
});

/** An incremental JSON tokenizer over UTF-8 bytes. Throws {@link ApiError} on malformed input. */
export class JsonReader {
  readonly #bytes: Buffer;
  #at = 0;
  /** Write offset for the string that is being unescaped in place. */
  #to = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** How many bytes were read. */
  get at(): number {
    return this.#at;
  }

  /** Skips whitespace and returns the next character without consuming it. */
  next(): string {
    const from = this.#at;
    while ([SPACE, 0x0a, 0x0d, 0x09].includes(this.#bytes[this.#at] ?? 0))
      if (++this.#at - from > MAX_SPACE_BYTES) throw invalid('it contains too much whitespace');
    return this.#at === this.#bytes.length ? '' : String.fromCharCode(this.#bytes[this.#at] as number);
  }

  expect(character: string): void {
    const found = this.next();
    if (found !== character)
      throw invalid(`expected ${character} at byte ${this.#at}, got ${JSON.stringify(found)}`);
    this.#at++;
  }

  /**
   * Reads a number, a boolean or null. With `keepsDigits`, an integer that a double may round is returned as
   * a string.
   */
  scalar(keepsDigits = false): unknown {
    const [text = ''] =
      /^[-+.\w]*/.exec(this.#bytes.toString('latin1', this.#at, this.#at + MAX_SCALAR_BYTES)) ?? [];
    try {
      const value: unknown = JSON.parse(text);
      this.#at += text.length;
      return keepsDigits && LONG_INTEGER.test(text) ? text : value;
    } catch {
      throw invalid(`expected a value at byte ${this.#at}`);
    }
  }

  end(): void {
    if (this.next() !== '') throw invalid(`unexpected data after its end, at byte ${this.#at}`);
  }

  /** Reads a string as UTF-8. It is unescaped in place, which overwrites the input. */
  *string(): Work<Uint8Array> {
    this.expect('"');
    const from = this.#at;
    this.#to = from;
    while (!this.#unescape(this.#at + PIECE_BYTES)) yield PIECE_BYTES;
    const value = this.#bytes.subarray(from, this.#to);
    if (!isUtf8(value)) throw invalid('a string in it is not valid UTF-8');
    return value;
  }

  /** Unescapes up to about offset `stop`. Returns whether the string ended. */
  #unescape(stop: number): boolean {
    const bytes = this.#bytes;
    let at = this.#at;
    let to = this.#to;
    while (at < stop) {
      const byte = bytes[at];
      if (byte === QUOTE) break;
      if (byte === undefined || byte < SPACE) throw invalid(`unterminated string at byte ${at}`);
      if (byte === BACKSLASH) {
        const character = this.#escaped(at);
        const length = bytes[at + 1] !== LETTER_U ? 2 : character > 0xffff ? 12 : 6;
        if (character < 0x80) bytes[to++] = character;
        else to += bytes.write(String.fromCodePoint(character), to);
        at += length;
      } else {
        bytes[to++] = byte;
        at++;
      }
    }
    const hasEnded = at < stop;
    this.#at = hasEnded ? at + 1 : at;
    this.#to = to;
    return hasEnded;
  }

  /** The character that the escape at `at` stands for. */
  #escaped(at: number): number {
    const simple = ESCAPED.get(this.#bytes[at + 1] ?? 0);
    if (simple !== undefined) return simple;
    const first = this.#codeUnit(at);
    if (first < HIGH_SURROGATE || first >= AFTER_SURROGATES) return first;
    const second = first < LOW_SURROGATE && this.#bytes[at + 6] === BACKSLASH ? this.#codeUnit(at + 6) : 0;
    if (second >= LOW_SURROGATE && second < AFTER_SURROGATES)
      return 0x10000 + ((first - HIGH_SURROGATE) << 10) + (second - LOW_SURROGATE);
    throw new ApiError(
      'invalid_request',
      'the body contains an unpaired surrogate, which UTF-8 cannot represent',
    );
  }

  #codeUnit(at: number): number {
    let code = this.#bytes[at + 1] === LETTER_U ? 0 : -1;
    for (let digit = at + 2; digit < at + 6 && code >= 0; digit++) {
      const value = HEX[this.#bytes[digit] ?? 0] ?? NO_DIGIT;
      code = value === NO_DIGIT ? -1 : code * 16 + value;
    }
    if (code < 0) throw invalid(`invalid escape sequence at byte ${at}`);
    return code;
  }
}

export function invalid(why: string): ApiError {
  return new ApiError('invalid_request', `the body is not valid JSON: ${why}`);
}
