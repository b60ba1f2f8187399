import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { KeyValueStore } from './key-value-store.ts';
import { RecordPage } from './record-page.ts';
import { RecordPages } from './record-pages.ts';

const keyOf = (number: number): Uint8Array => Buffer.from(number.toString(36));

function setUp(keys: number, value: Uint8Array): { store: KeyValueStore; records: RecordPages } {
  const records = new RecordPages(0);
  const store = new KeyValueStore([1, 2], 0, records);
  store.keepHistory();
  for (let number = 0; number < keys; number++) store.write(keyOf(number), value, 0);
  return { store, records };
}

function transact(store: KeyValueStore, changes: number, change: (at: number) => void): void {
  store.begin();
  for (let at = 0; at < changes; at++) change(at);
  store.commit();
  store.limitHistory(0);
}

it('the store frees memory as fast as transactions delete keys, even if the keys were put one by one', () => {
  const { store, records } = setUp(60_000, new Uint8Array(0));
  const before = records.heldBytes;
  for (let first = 0; first < 60_000; first += 1_000)
    transact(store, 1_000, (at) => store.delete(keyOf(first + at)));
  expect(records.heldBytes).toBeLessThan(before / 4);
});

it('the store compacts pages as fast as transactions overwrite scattered keys', () => {
  const value = new Uint8Array(1_000);
  const { store, records } = setUp(10_000, value);
  const before = records.heldBytes;
  const random = new SeededRandom(1);
  for (let round = 0; round < 60; round++)
    transact(store, 500, () => store.write(keyOf(random.uint32() % 10_000), value, 0));
  expect(records.heldBytes).toBeLessThan(before * 1.7);
});

it('a small write examines only a few pages in its search for a page to compact', () => {
  const value = new Uint8Array(30_000);
  const { store, records } = setUp(2_400, value);
  // A store stays in this state while its garbage shares pages with changes that the history needs.
  vi.spyOn(records, 'isWasteful', 'get').mockReturnValue(true);
  const writeSmallValues = (count: number): void => {
    for (let at = 0; at < count; at++) store.write(Buffer.from('small'), new Uint8Array(200), 0);
  };
  const examined = vi.spyOn(RecordPage.prototype, 'needed', 'get');
  writeSmallValues(10);
  const pagesPerWrite = examined.mock.calls.length / 10;
  examined.mockRestore();
  expect(pagesPerWrite).toBeLessThan(30);

  const before = records.heldBytes;
  transact(store, 70, (at) => store.delete(keyOf(1_200 + 2 * at)));
  writeSmallValues(200);
  expect(records.heldBytes).toBeLessThan(before - 50 * value.length);
});

/** Creates a store whose pages are mostly garbage, and deletes its keys at a single revision. */
function afterLargeDeletion(keys: number): ReturnType<typeof setUp> {
  const { store, records } = setUp(0, new Uint8Array(0));
  for (let number = 0; number < keys; number++) {
    store.write(keyOf(number), keyOf(number), 0);
    store.write(Buffer.from('status'), new Uint8Array(500), 0);
  }
  store.begin();
  for (let number = 0; number < keys; number++) store.delete(keyOf(number));
  store.commit();
  return { store, records };
}

it('the store reclaims memory after a large deletion without searching the history for each key', () => {
  const { store, records } = afterLargeDeletion(1_000);
  const { journal, revision } = store;
  const before = records.heldBytes;
  const read = vi.spyOn(journal, 'previousAt');
  store.compact(revision);
  while (store.reclaim(1));
  expect(records.heldBytes).toBeLessThan(before * 0.7);
  expect(read.mock.calls.length).toBeLessThanOrEqual(journal.end);
  for (let number = 0; number < 1_000; number++) {
    const { value } = store.itemAt(journal.previousAt(journal.horizon + number) - 1);
    expect(Buffer.from(value)).toEqual(keyOf(number));
  }
});

it('the store releases a large revision in small steps while its keys are written again', () => {
  const { store } = afterLargeDeletion(10_000);
  const { journal } = store;
  store.forgetBefore(store.revision);
  let written = 0;
  for (; journal.start < journal.horizon; written++) {
    const { start } = journal;
    store.write(keyOf(written * 20), keyOf(written), 0);
    expect(journal.start - start).toBeLessThan(100);
  }
  expect(store.keys.size).toBe(written + 1);
  for (let at = 0; at < written; at++)
    expect(Buffer.from(store.get(keyOf(at * 20))?.value ?? [])).toEqual(keyOf(at));
});

it('the store compacts a long history without visiting each change', () => {
  const { store } = setUp(1, new Uint8Array(5));
  const write = (): unknown => store.write(keyOf(0), new Uint8Array(5), 0);
  store.forgetBefore(1);
  for (let count = 0; count < 10_000; count++) {
    store.begin();
    write();
    store.rollback();
    write();
  }
  const bytesEach = store.historyBytes / 10_000;
  const read = vi.spyOn(store.journal, 'bytesAt');
  store.forgetBefore(store.revision - 7);
  expect(read.mock.calls.length).toBeLessThan(2_500);
  expect(store.historyBytes).toBe(7 * bytesEach);
});
