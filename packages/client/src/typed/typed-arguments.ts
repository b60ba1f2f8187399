import { invalidArgument } from '../errors.ts';
import type { Bytes } from '../keys/bytes.ts';

/** The caller may reuse a key's buffer while a schema runs. */
export function snapshotOf(key: Bytes): Bytes {
  return key instanceof Uint8Array ? new Uint8Array(key) : key;
}

/** Refuses the options of a list whose items have no value to validate, or are not plain. */
export function checkHasValues(options: object): void {
  const { keysOnly, raw } = { ...options } as Readonly<Record<string, unknown>>;
  if (keysOnly === true || raw === true)
    throw invalidArgument('a typed scope has no keysOnly or raw; use a scope without a schema');
}
