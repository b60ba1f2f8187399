import { describe, expect, it, vi } from 'vitest';

import { recordOf } from '../../testing/record-of.ts';
import { KeyValueStore } from './key-value-store.ts';
import type { RecordLocation } from './record-pages.ts';

const KEYS = Array.from({ length: 200 }, (_, number) => Buffer.from(`key ${number}`));
const VALUE_BYTES = 2_000;

/**
 * Overwrites all keys once for each of `fills`. Each round fills several pages. The history keeps about one round, so
 * the pages from before the last two rounds then hold only garbage.
 */
function overwrite(store: KeyValueStore, ...fills: readonly number[]): void {
  for (const fill of fills)
    for (const key of KEYS) {
      store.write(key, new Uint8Array(VALUE_BYTES).fill(fill), 0);
      store.limitHistory(KEYS.length * VALUE_BYTES);
    }
}

function filled(): KeyValueStore {
  const store = new KeyValueStore([1, 2]);
  store.keepHistory();
  overwrite(store, 1, 2, 3, 4);
  return store;
}

function locationOf(store: KeyValueStore, key: Uint8Array): RecordLocation {
  return store.keys.locationOf(store.keys.find(store.keys.hashOf(key), key) as number);
}

describe('the memory of pages', () => {
  it('is reused if no view of it was handed out', () => {
    const store = filled();
    const allocate = vi.spyOn(Buffer, 'allocUnsafeSlow');
    overwrite(store, 5, 6, 7, 8);
    const allocations = allocate.mock.calls.length;
    allocate.mockRestore();
    expect(allocations).toBeLessThanOrEqual(1);
    for (const key of KEYS) expect(new Set(store.get(key)?.value)).toEqual(new Set([8]));
  });

  it.each<[string, (store: KeyValueStore, key: Uint8Array) => Uint8Array | undefined]>([
    ['a value', (store, key) => store.get(key)?.value],
    ['a key', (store, key) => store.keyAt(locationOf(store, key))],
    ['an item', (store, key) => store.itemAt(locationOf(store, key)).value],
  ])('stays unchanged for a reader that holds %s', (_what, look) => {
    const store = filled();
    const views = KEYS.map((key) => look(store, key) ?? new Uint8Array(0));
    const texts = (): string[] => views.map((view) => Buffer.from(view).toString('latin1'));
    const before = texts();
    overwrite(store, 5, 6, 7, 8);
    expect(texts()).toEqual(before);
  });

  it('is not reused while a capture has yet to read it', () => {
    const store = filled();
    const { revision } = store;
    const captured = store.capture();
    overwrite(store, 5, 6, 7, 8);
    const changes = [...captured.changes].map((location) => recordOf(captured, location));
    expect(changes.length).toBeGreaterThan(KEYS.length / 2);
    for (const [offset, { modRevision, keyAndValue }] of changes.entries())
      expect([modRevision, keyAndValue.at(-1)]).toEqual([revision - changes.length + 1 + offset, 4]);
  });
});
