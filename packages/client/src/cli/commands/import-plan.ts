// Compares the input of `import --replace` with the keys that exist.
import type { KeyValue } from '../../keys/key-value.ts';
import type { ImportItem } from './import-reader.ts';

/** What a key was like in the listing. Both numbers are 0 if the key did not exist. */
interface Listed {
  readonly modRevision: number;
  readonly lease: number;
}

export type Change =
  | (ImportItem & { readonly action: 'add' | 'change'; readonly listed: Listed })
  | { readonly action: 'delete'; readonly key: Buffer; readonly listed: Listed };

export interface Plan {
  /** In the order of their keys. */
  readonly changes: readonly Change[];
  readonly unchanged: number;
}

const ABSENT: Listed = { modRevision: 0, lease: 0 };

/** Finds the changes that make the keys of `listing`, which must be in order, equal to `input`. Keeps no listed value. */
export async function planChanges(
  input: Iterable<ImportItem>,
  listing: AsyncIterable<KeyValue>,
): Promise<Plan> {
  const wanted = inKeyOrder(input);
  const changes: Change[] = [];
  let unchanged = 0;
  let item = wanted.next().value;
  for await (const existing of listing) {
    const { keyBytes, modRevision, lease } = existing;
    for (; item !== undefined && item.key.compare(keyBytes) < 0; item = wanted.next().value)
      changes.push({ action: 'add', listed: ABSENT, ...item });
    const listed = { modRevision, lease };
    if (item?.key.equals(keyBytes) === true) {
      if (isEqual(item, existing)) unchanged++;
      else changes.push({ action: 'change', listed, ...item });
      item = wanted.next().value;
    } else {
      // The key is copied, because a view would keep its whole page in memory, with all the values.
      changes.push({ action: 'delete', listed, key: Buffer.from(keyBytes) });
    }
  }
  for (; item !== undefined; item = wanted.next().value)
    changes.push({ action: 'add', listed: ABSENT, ...item });
  return { changes, unchanged };
}

/** Sorts the items. Of a repeated key, only the last item remains. */
function* inKeyOrder(input: Iterable<ImportItem>): Generator<ImportItem, undefined> {
  const items = [...input].sort((a, b) => a.key.compare(b.key));
  for (const [at, item] of items.entries()) if (items[at + 1]?.key.equals(item.key) !== true) yield item;
}

/**
 * Any two leases count as equal. A write would move the key to a new lease that nobody renews, and so take a lock or a
 * registration away from its living owner.
 */
function isEqual(item: ImportItem, { value, lease }: KeyValue): boolean {
  return item.value.equals(value) && (item.lease === null) === (lease === 0);
}
