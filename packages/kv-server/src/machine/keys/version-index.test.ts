import { SeededRandom } from '@seaworthy/core/testing';
import { liveBytes } from '@seaworthy/test-support';
import { expect, it, vi } from 'vitest';

import { keyToString } from '../bytes.ts';
import { KeyValueStore } from './key-value-store.ts';
import { RecordPages } from './record-pages.ts';

function newStore(): KeyValueStore {
  const store = new KeyValueStore([1, 2], 0, new RecordPages(0));
  store.keepHistory();
  return store;
}

function change(store: KeyValueStore, name: string, value: string | null): boolean {
  const key = Buffer.from(name);
  return (value === null ? store.delete(key) : store.write(key, Buffer.from(value), 0)).changed;
}

/** The value of a key at a revision, and the number of later versions that the read was charged for. */
function read(store: KeyValueStore, name: string, revision: number): [string | null, number] {
  const key = Buffer.from(name);
  const number = store.keys.find(store.keys.hashOf(key), key);
  const budget = { versions: 0 };
  const location = number === undefined ? null : store.locationAt(number, revision, budget);
  return [location === null ? null : keyToString(store.itemAt(location).value), 0 - budget.versions];
}

it.each([1, 2, 3, 4])('reads of the past agree with a list of all versions: seed %i', (seed) => {
  const [random, store] = [new SeededRandom(seed), newStore()];
  const versions = new Map<string, { revision: number; value: string | null }[]>();
  const write = (name: string, value: string | null): void => {
    if (change(store, name, value)) versions.getOrInsert(name, []).push({ revision: store.revision, value });
  };
  const check = (name: string, uncommitted = 0): void => {
    const { revision: newest, since } = store;
    const revision = Math.max(since, newest - random.below(random.pick([40, 600, newest - since + 1])));
    const all = versions.get(name) ?? [];
    const at = all.findLastIndex((each) => each.revision <= revision);
    expect(read(store, name, revision)).toEqual([all[at]?.value ?? null, all.length - 1 - at + uncommitted]);
  };
  for (let step = 0; step < 400; step++) {
    // Old names are given up, so that new keys get their numbers.
    const generation = Math.floor(step / 50);
    const name = `key ${generation} ${random.below(3)}`;
    if (step % 50 === 0) for (const old of versions.keys()) write(old, null);
    for (let left = random.pick([1, 33, 70, 900]); left > 0; left--)
      write(name, random.chance(0.03) ? null : `${step} ${left}`);
    if (random.chance(0.2)) {
      store.begin();
      change(store, name, 'rolled back');
      check(name, 1);
      store.rollback();
    }
    if (random.chance(0.08))
      store.forgetBefore(store.revision - random.below(store.revision - store.since + 1));
    if (random.chance(0.3)) while (store.reclaim(1));
    for (let left = 4; left > 0; left--) check(random.chance(0.7) ? name : random.pick([...versions.keys()]));
  }
});

it('a read of a busy key visits few of its versions, also while the key keeps changing', () => {
  const [random, store] = [new SeededRandom(1), newStore()];
  for (let at = 1; at <= 50_000; at++) change(store, 'busy', String(at));
  read(store, 'busy', 1);
  const steps = vi.spyOn(RecordPages.prototype, 'pageAt');
  for (let left = 500; left > 0; left--) {
    change(store, 'busy', String(store.revision + 1));
    const revision = 1 + random.below(store.revision);
    steps.mockClear();
    expect(read(store, 'busy', revision)[0]).toBe(String(revision));
    expect(steps.mock.calls.length).toBeLessThan(140);
  }
  steps.mockRestore();
});

it('the marks of busy keys are freed with the history', async () => {
  const store = newStore();
  const round = (number: number): void => {
    const first = store.revision + 1;
    for (let left = 20_000; left > 0; left--) change(store, `busy ${number}`, '');
    read(store, `busy ${number}`, first);
    store.forgetBefore(store.revision);
    while (store.reclaim(1));
  };
  for (let number = 0; number < 5; number++) round(number);
  const heapBytes = async (): Promise<number> => (await liveBytes()) - process.memoryUsage().arrayBuffers;
  const before = await heapBytes();
  for (let number = 5; number < 45; number++) round(number);
  // Keeping the marks would take more than a megabyte.
  expect((await heapBytes()) - before).toBeLessThan(400_000);
  expect(store.size).toBe(45);
});
