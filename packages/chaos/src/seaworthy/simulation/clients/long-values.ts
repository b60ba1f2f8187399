import type { StoreOperation } from '../../../runner/clients/client.ts';

/** The padding. Workload tokens consist of letters and digits, and each `+` begins a new token. */
const FILLING = '.';
const EVERY = 8;

/**
 * Pads about one in eight of a value's tokens to `bytes`. The choice depends only on the token, so the same token is
 * always treated in the same way.
 */
function lengthen(value: string, bytes: number): string {
  const tokens = value.split(/(?=\+)/);
  return tokens
    .map((token) => (token.charCodeAt(token.length - 1) % EVERY === 0 ? token.padEnd(bytes, FILLING) : token))
    .join('');
}

/** The operation with its values padded. */
export function withLongValues(operation: StoreOperation, bytes: number): StoreOperation {
  switch (operation.f) {
    case 'get':
    case 'delete':
      return operation;
    case 'put':
    case 'append':
      return { ...operation, value: lengthen(operation.value, bytes) };
    case 'cas': {
      const { expected, value } = operation;
      const before = expected === null ? null : lengthen(expected, bytes);
      return { ...operation, expected: before, value: lengthen(value, bytes) };
    }
  }
}

/** Removes the padding from a stored value. */
export function shorten(stored: string | null): string | null {
  return stored?.replaceAll(FILLING, '') ?? null;
}

/** The last token of a stored value, without padding. */
export function lastToken(stored: Uint8Array): string {
  const bytes = Buffer.from(stored.buffer, stored.byteOffset, stored.length);
  const start = Math.max(0, bytes.lastIndexOf('+'));
  const end = bytes.indexOf(FILLING, start);
  return bytes.toString('latin1', start, end === -1 ? bytes.length : end);
}
