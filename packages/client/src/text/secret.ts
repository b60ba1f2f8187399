import { isUtf8 } from 'node:buffer';

/**
 * The secret in a file. Text in UTF-8 counts without the white space at its ends, which includes a byte order mark and
 * any kind of line break. Any other file counts byte for byte, because decoding would give many files the same text.
 *
 * Existing backups were encrypted by this rule, so it cannot change.
 */
export function secretIn(bytes: Uint8Array): string | Uint8Array {
  return isUtf8(bytes) ? Buffer.from(bytes).toString().trim() : bytes;
}
