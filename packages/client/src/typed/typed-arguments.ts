import { invalidArgument } from '../errors.ts';
import type { Bytes } from '../keys/bytes.ts';

/** Copies a key's buffer, because the caller may reuse it while a schema runs. */
export function snapshotOf(key: Bytes): Bytes {
  return key instanceof Uint8Array ? new Uint8Array(key) : key;
}

/**
 * Refuses the list options `keysOnly` and `raw`. With the first, items have no value to validate. With the second, they
 * are not plain objects.
 */
export function checkHasValues(options: object): void {
  const { keysOnly, raw } = { ...options } as Readonly<Record<string, unknown>>;
  if (keysOnly === true || raw === true)
    throw invalidArgument('a typed scope has no keysOnly or raw; use a scope without a schema');
}
