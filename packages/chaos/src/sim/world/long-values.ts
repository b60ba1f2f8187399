import type { StoreOperation } from '../../clients/client.ts';

/** Tokens of the workload are letters and digits, each `+` begins another one. */
const FILLING = '.';
const EVERY = 8;

/** Makes every eighth token of a value `bytes` long; the same one always. */
function lengthen(value: string, bytes: number): string {
  const tokens = value.split(/(?=\+)/);
  return tokens
    .map((token) => (token.charCodeAt(token.length - 1) % EVERY === 0 ? token.padEnd(bytes, FILLING) : token))
    .join('');
}

/** The operation with long values for short ones. */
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

/** The value as the workload knows it. */
export function shorten(stored: string | null): string | null {
  return stored?.replaceAll(FILLING, '') ?? null;
}

/** The token that was written last into a stored value, as the workload knows it. */
export function lastToken(stored: Uint8Array): string {
  const bytes = Buffer.from(stored.buffer, stored.byteOffset, stored.length);
  const start = Math.max(0, bytes.lastIndexOf('+'));
  const end = bytes.indexOf(FILLING, start);
  return bytes.toString('latin1', start, end === -1 ? bytes.length : end);
}
