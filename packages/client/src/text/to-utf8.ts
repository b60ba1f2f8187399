// Node.js departs from the standard for Shift_JIS, EUC-JP, EUC-KR and Big5, so the decoder is the library's too.
import { getBOMEncoding, TextDecoder } from '@exodus/bytes/encoding-lite.js';

const CHUNK_BYTES = 65_536;

/** A file is not text in the expected encoding. The message contains none of the file, which may hold a password. */
export class EncodingError extends Error {
  override readonly name = 'EncodingError';
}

/**
 * Converts a user's text file to UTF-8 without a byte order mark. A mark decides the encoding, and `unmarked` applies
 * to a file without one. Throws an {@link EncodingError} that begins with `name`.
 *
 * The result is bytes, because an import may be longer than the longest string.
 */
export function toUtf8(bytes: Uint8Array, name: string, unmarked = 'utf-8'): Buffer {
  const encoding = getBOMEncoding(bytes) ?? unmarked;
  const decoder = new TextDecoder(encoding, { fatal: true });
  const parts: Buffer[] = [];
  let at = 0;
  try {
    for (; at < bytes.length; at += CHUNK_BYTES)
      parts.push(Buffer.from(decoder.decode(bytes.subarray(at, at + CHUNK_BYTES), { stream: true })));
    parts.push(Buffer.from(decoder.decode()));
  } catch (cause) {
    const line = firstInvalidLine(bytes, encoding, at);
    throw new EncodingError(
      `${name} is not valid ${encoding.toUpperCase()} in line ${line}; save it as UTF-8`,
      { cause },
    );
  }
  // Such files often decode without an error, but to a text that their author never wrote.
  if (parts.some((part) => part.includes(0)))
    throw new EncodingError(
      `${name} has zero bytes, so it is binary, UTF-32, or UTF-16 without a byte order mark; save it as UTF-8`,
    );
  return Buffer.concat(parts);
}

/** The text of a PEM file. Its data is ASCII, while the comments that tools put around it may be in any code page. */
export function pemIn(bytes: Uint8Array, name: string): string {
  return toUtf8(bytes, name, 'windows-1252').toString();
}

/** The decoder does not say where it failed. It accepted the first `accepted` bytes, so only the rest is searched. */
function firstInvalidLine(bytes: Uint8Array, encoding: string, accepted: number): number {
  const decoder = new TextDecoder(encoding, { fatal: true });
  let line = 1;
  try {
    for (let at = 0; at < bytes.length;) {
      const end = at + (at < accepted ? CHUNK_BYTES : 1);
      line += decoder.decode(bytes.subarray(at, end), { stream: true }).split('\n').length - 1;
      at = end;
    }
  } catch {
    // The count stops at the invalid byte.
  }
  return line;
}
