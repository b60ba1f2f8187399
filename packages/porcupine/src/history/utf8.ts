import type { Decoder } from './encoding.ts';
import { HistoryTextError, placeAfter } from './place.ts';
import type { Place } from './place.ts';

/** Decodes UTF-8, and reports the exact position of invalid bytes. */
export class Utf8Decoder implements Decoder {
  #place: Place = { line: 1, column: 1 };
  /** The first bytes of a character whose remaining bytes have not arrived yet. */
  #held: Uint8Array = new Uint8Array();

  decode(chunk: Uint8Array): string {
    const bytes = this.#held.length === 0 ? chunk : concat(this.#held, chunk);
    const end = wholeCharacters(bytes);
    this.#held = bytes.slice(end);
    return this.#decodeWhole(bytes.subarray(0, end));
  }

  end(): string {
    return this.#decodeWhole(this.#held);
  }

  #decodeWhole(bytes: Uint8Array): string {
    const text = tryDecode(bytes, false);
    if (text === undefined) throw this.#fault(bytes);
    this.#place = placeAfter(this.#place, text, text.length);
    return text;
  }

  #fault(bytes: Uint8Array): HistoryTextError {
    let good = 0;
    for (let bad = bytes.length; bad - good > 1;) {
      const middle = (good + bad) >>> 1;
      if (tryDecode(bytes.subarray(0, middle), true) === undefined) bad = middle;
      else good = middle;
    }
    const before = tryDecode(bytes.subarray(0, good), true) ?? '';
    const place = placeAfter(this.#place, before, before.length);
    // The invalid sequence may have begun at an earlier byte, which is then the one to report.
    const byte = bytes[new TextEncoder().encode(before).length];
    const found = `the byte 0x${byte?.toString(16).padStart(2, '0')} (set the option "encoding" to read another encoding)`;
    return new HistoryTextError('INVALID_UTF8', place, 'text in UTF-8', found);
  }
}

/** Returns `undefined` if the bytes are not UTF-8. With `partial`, they may end in the middle of a character. */
function tryDecode(bytes: Uint8Array, partial: boolean): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: partial });
  } catch {
    return undefined;
  }
}

/** The number of bytes that remain after cutting off an incomplete character at the end. */
function wholeCharacters(bytes: Uint8Array): number {
  for (let at = bytes.length - 1; at >= Math.max(0, bytes.length - 4); at--) {
    const byte = bytes[at]!;
    if (byte < 0x80) break;
    if (byte < 0xc0) continue;
    const length = byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
    return at + length > bytes.length ? at : bytes.length;
  }
  return bytes.length;
}

function concat(a: Uint8Array, b: Uint8Array): Uint8Array {
  const both = new Uint8Array(a.length + b.length);
  both.set(a);
  both.set(b, a.length);
  return both;
}
