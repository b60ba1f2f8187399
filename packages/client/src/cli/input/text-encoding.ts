import { isUtf8 } from 'node:buffer';

import { InvalidArgumentError, Option } from 'commander';
import { UsageError } from '../io.ts';

const CHUNK_BYTES = 65_536;
const MAX_CHARACTER_BYTES = 4;
const UTF8_MARK = Buffer.from('\uFEFF');

/** The flag `--encoding` of the commands that read JSON. */
export function encodingOption(): Option {
  return new Option(
    '--encoding <name>',
    'encoding of the input, such as windows-1252 (default: UTF-8, or UTF-16 if the input starts like UTF-16)',
  ).argParser((label) => {
    try {
      return new TextDecoder(label).encoding;
    } catch {
      throw new InvalidArgumentError('Expected an encoding such as utf-8, windows-1252 or shift_jis.');
    }
  });
}

/**
 * Detects the encoding from the first bytes, using either a byte order mark or the zero byte of an ASCII character in
 * UTF-16.
 */
export function detectEncoding(bytes: Uint8Array): string | undefined {
  const [first, second] = bytes;
  if (UTF8_MARK.equals(bytes.subarray(0, UTF8_MARK.length))) return 'utf-8';
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || first === 0) return 'utf-16be';
  return undefined;
}

/**
 * Converts text to UTF-8 without a byte order mark. A detected encoding takes precedence over `fallback`. Throws a
 * {@link UsageError} that names the first invalid byte and its line.
 */
export function toUtf8(bytes: Uint8Array, fallback = 'utf-8'): Buffer {
  if (isUtf32(bytes)) throw new UsageError('the input is UTF-32 or binary; save it as UTF-8');
  const encoding = detectEncoding(bytes) ?? fallback;
  const utf8 =
    encoding === 'utf-8' && isUtf8(bytes)
      ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
      : transcode(bytes, encoding);
  return UTF8_MARK.equals(utf8.subarray(0, UTF8_MARK.length)) ? utf8.subarray(UTF8_MARK.length) : utf8;
}

/** A byte for a message, such as `0xE9`. */
export function formatByte(byte: number | undefined): string {
  return `0x${(byte ?? 0).toString(16).toUpperCase().padStart(2, '0')}`;
}

/** The line and offset of the first invalid byte. The bytes before the offset `from` are known to be valid. */
export function findInvalid(bytes: Uint8Array, encoding: string, from = 0): { line: number; offset: number } {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  const slowFrom = Math.max(0, from - MAX_CHARACTER_BYTES);
  const found = { line: 1, offset: 0 };
  try {
    for (let at = 0; at < bytes.length;) {
      const end = at < slowFrom ? Math.min(at + CHUNK_BYTES, slowFrom) : at + 1;
      const text = decoder.decode(bytes.subarray(at, end), { stream: true });
      found.line += text.split('\n').length - 1;
      if (text !== '') found.offset = end;
      at = end;
    }
  } catch {
    // The invalid sequence begins where the last whole character ended.
  }
  return found;
}

function isUtf32(bytes: Uint8Array): boolean {
  return bytes.length >= 4 && [0, 2].some((at) => bytes[at] === 0 && bytes[at + 1] === 0);
}

function transcode(bytes: Uint8Array, encoding: string): Buffer {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  const chunks: Buffer[] = [];
  let at = 0;
  try {
    // Without `stream`, some releases of Node 20 and 22 read Windows-1252 as Latin-1 and lose the euro sign.
    for (; at < bytes.length; at += CHUNK_BYTES)
      chunks.push(Buffer.from(decoder.decode(bytes.subarray(at, at + CHUNK_BYTES), { stream: true })));
    chunks.push(Buffer.from(decoder.decode()));
  } catch {
    const { line, offset } = findInvalid(bytes, encoding, Math.min(at, bytes.length));
    const advice =
      detectEncoding(bytes) === undefined ? '; name the encoding, such as --encoding windows-1252' : '';
    throw new UsageError(
      `line ${line}: the byte ${formatByte(bytes[offset])} at offset ${offset} is not ${encoding.toUpperCase()}${advice}`,
    );
  }
  return Buffer.concat(chunks);
}
