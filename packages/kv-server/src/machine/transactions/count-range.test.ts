import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { bytes } from '../../testing/replica.ts';
import { KeyValueStore } from '../keys/key-value-store.ts';
import { countRange, scanRange } from './ranges.ts';

const keyOf = (number: number): Uint8Array => bytes(String(number).padStart(6, '0'));

function storeWith(keys: number): KeyValueStore {
  const store = new KeyValueStore([1, 2]);
  store.keepHistory();
  for (let number = 0; number < keys; number++) store.write(keyOf(2 * number), bytes('v'), 0);
  return store;
}

/** Counts in pages of 700 keys. */
function count(store: KeyValueStore, from: number, to: number, revision: number, scan = countRange) {
  const total = { keys: 0, pages: 0 };
  for (let key: Uint8Array | null = keyOf(from); key !== null; total.pages++) {
    const page = scan(
      store,
      { do: 'get', range: { key, end: keyOf(to) }, limit: 0, revision, reverse: false, want: 'count' },
      { keys: 700, bytes: Infinity, versions: Infinity },
    );
    total.keys += page.count;
    key = page.next;
  }
  return total;
}

it.each([1, 2, 3])(
  'countRange agrees with a scan across writes, rollbacks and compactions (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const below = (limit: number): number => random.uint32() % limit;
    const store = storeWith(2_000);
    const revisions = [0];
    for (let round = 0; round < 150; round++) {
      const [first, deletes] = [below(4_000), below(3) === 0];
      store.begin();
      for (let number = first + below(200); number >= first; number--)
        if (deletes) store.delete(keyOf(number));
        else store.write(keyOf(number), bytes('w'), 0);
      if (below(5) === 0) store.rollback();
      else store.commit();
      if (round % 10 === 0) revisions.push(store.revision);
      if (revisions.length > 4) store.compact(revisions.splice(1, 1)[0] as number);
      for (const revision of revisions) {
        const [from, to] = [below(1_500), 1_000 + below(4_000)];
        const scanned = count(store, from, to, revision, (...given) => scanRange(...given, () => 0));
        expect(count(store, from, to, revision).keys).toBe(scanned.keys);
      }
    }
  },
);

it('countRange counts the rest of a paginated list without going through its keys again', () => {
  const store = storeWith(30_000);
  const { revision } = store;
  count(store, 0, 99_999, revision);
  store.delete(keyOf(40_000));
  expect(count(store, 1_000, 99_999, revision)).toEqual({ keys: 29_500, pages: 1 });
  expect(count(store, 1_000, 99_999, 0)).toEqual({ keys: 29_499, pages: 1 });
});
