import type { KeyRange } from '@seaworthy/client/wire';

import { keyToString } from '../../machine/bytes.ts';

/** The maximum length of an indexed prefix. It limits the number of look-ups for one key. */
const MAX_PREFIX_BYTES = 256;

/**
 * Finds the ranges that may contain a key, by the common prefix of each range's bounds. The waiters of a semaphore
 * watch thousands of narrow ranges, and comparing each change with all of them would be too slow.
 */
export class RangeIndex<Item> {
  /** The items, indexed first by the length of the prefix and then by the prefix itself. */
  readonly #items = new Map<number, Map<string, Set<Item>>>();

  /** The number of look-ups that are needed for one key. */
  get lookUps(): number {
    return this.#items.size;
  }

  add(range: KeyRange, item: Item): void {
    const prefix = prefixOf(range);
    const byPrefix = this.#items.get(prefix.length) ?? new Map<string, Set<Item>>();
    byPrefix.set(prefix, (byPrefix.get(prefix) ?? new Set<Item>()).add(item));
    this.#items.set(prefix.length, byPrefix);
  }

  delete(range: KeyRange, item: Item): void {
    const prefix = prefixOf(range);
    const byPrefix = this.#items.get(prefix.length);
    const items = byPrefix?.get(prefix);
    items?.delete(item);
    if (items?.size === 0) byPrefix?.delete(prefix);
    if (byPrefix?.size === 0) this.#items.delete(prefix.length);
  }

  /** Visits the items of all ranges that contain the key. It may also visit the items of some nearby ranges. */
  forEachNear(key: Uint8Array, visit: (item: Item) => void): void {
    if (this.#items.size === 0) return;
    const head = keyToString(key.subarray(0, MAX_PREFIX_BYTES));
    for (const [length, byPrefix] of this.#items) byPrefix.get(head.slice(0, length))?.forEach(visit);
  }
}

function prefixOf({ key, end }: KeyRange): string {
  let length = 0;
  while (length < Math.min(key.length, MAX_PREFIX_BYTES) && key[length] === end?.[length]) length++;
  return keyToString(key.subarray(0, length));
}
