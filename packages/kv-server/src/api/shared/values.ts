import { ApiError } from './api-error.ts';
import type { Throttle } from './work.ts';

/** How the bytes of a value are written in JSON. */
export type Encoding = 'utf8' | 'base64';

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** A multiple of 4, so that each chunk of base64 decodes on its own. */
const PIECE_BYTES = 65_536;

/** Decodes a JSON string to bytes. Throws `invalid_request`. */
export function toBytes(name: string, value: string, encoding: Encoding): Uint8Array {
  if (encoding === 'base64') return fromBase64(name, value);
  if (!value.isWellFormed())
    throw new ApiError(
      'invalid_request',
      `${name} contains an unpaired surrogate, which UTF-8 cannot represent`,
    );
  return Buffer.from(value, 'utf8');
}

/**
 * Node.js silently skips invalid base64 characters, so they are detected by the decoded length being too short. A
 * regular expression would be slow on large input.
 */
function fromBase64(name: string, text: string): Uint8Array {
  const bytes = Buffer.from(text, 'base64');
  const isWhole = text.length % 4 === 0 && bytes.length === (text.length / 4) * 3 - paddingOf(text);
  // Node reads only the low byte of a character beyond Latin-1.
  const isAscii = Buffer.byteLength(text) === text.length;
  if (!isWhole || !isAscii || text.includes('-') || text.includes('_')) throw noBase64(name);
  return bytes;
}

/** Decodes long base64 text in throttled steps. */
export async function fromLongBase64(
  name: string,
  text: Uint8Array,
  throttle: Throttle,
): Promise<Uint8Array> {
  const ascii = Buffer.from(text.buffer, text.byteOffset, text.length);
  const padding = paddingOf(ascii.toString('latin1', Math.max(0, ascii.length - 2)));
  if (ascii.length % 4 !== 0 || ascii.includes('-') || ascii.includes('_')) throw noBase64(name);
  const bytes = Buffer.allocUnsafeSlow((ascii.length / 4) * 3 - padding);
  let to = 0;
  for (let at = 0; at < ascii.length; at += PIECE_BYTES) {
    to += bytes.write(ascii.toString('latin1', at, at + PIECE_BYTES), to, 'base64');
    // An invalid character makes the decoded chunk shorter.
    if (to !== Math.min(bytes.length, ((at + PIECE_BYTES) / 4) * 3)) throw noBase64(name);
    await throttle(PIECE_BYTES);
  }
  return bytes;
}

function paddingOf(text: string): number {
  return text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
}

export function noBase64(name: string): ApiError {
  return new ApiError('invalid_request', `${name} is not valid base64`);
}

/** Encodes bytes as a JSON string. Bytes that are not valid UTF-8 use base64 regardless of `wanted`. */
export function fromBytes(bytes: Uint8Array, wanted: Encoding): { value: string; encoding: Encoding } {
  if (wanted === 'utf8') {
    try {
      return { value: decoder.decode(bytes), encoding: 'utf8' };
    } catch {
      // Not valid UTF-8: fall back to base64.
    }
  }
  const { buffer, byteOffset, length } = bytes;
  return { value: Buffer.from(buffer, byteOffset, length).toString('base64'), encoding: 'base64' };
}
