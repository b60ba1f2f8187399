import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { Deletions } from './block-deletions.ts';
import { KeyValueStore } from './key-value-store.ts';
import { RecordPages } from './record-pages.ts';

it.each([1, 2, 3])("a block's deletions follow its changes as a plain list does: seed %i", (seed) => {
  const random = new SeededRandom(seed);
  const list = [Infinity];
  const build = (): Deletions => new Deletions(Uint32Array.from(list.keys()), (slot) => list[slot] as number);
  let deletions = build();
  for (let step = 1; step < 3_000; step++) {
    const revision = random.chance(0.5) ? Infinity : 1 + random.below(step);
    const slot = random.below(list.length);
    let isAccepted = true;
    if (random.chance(0.3)) {
      list[slot] = revision;
      isAccepted = deletions.set(slot, revision);
    } else if (list.length > 1 + random.below(6)) {
      list.splice(slot, 1);
      deletions.remove(slot);
    } else {
      const at = random.below(list.length + 1);
      list.splice(at, 0, revision);
      isAccepted = deletions.insert(at, revision);
    }
    if (!isAccepted) deletions = build();
    expect([...deletions.revisions.subarray(0, list.length)]).toEqual(list);
    expect(deletions.last).toBeGreaterThanOrEqual(Math.max(...list));
    expect(deletions.last === Infinity).toBe(list.includes(Infinity));
  }
});

it('a scan after each change of a queue does not examine the neighbouring keys again', () => {
  const store = new KeyValueStore([1, 2]);
  store.keepHistory();
  const keyAt = (at: number): Buffer => Buffer.from(`queue/${1_000 + at}`);
  const firstKey = (): unknown => store.keys.order.ascending(keyAt(0), null, store.revision).next().value;
  for (let at = 0; at < 300; at++) store.write(keyAt(at), Buffer.alloc(0), 0);
  store.delete(keyAt(0));
  firstKey();
  const examined = vi.spyOn(RecordPages.prototype, 'deletedAt');
  for (let at = 1; at <= 100; at++) {
    store.delete(keyAt(at));
    store.write(keyAt(300 + at), Buffer.alloc(0), 0);
    expect(firstKey()).toBe(at + 1);
  }
  const { length } = examined.mock.calls;
  examined.mockRestore();
  expect(length).toBeLessThan(500);
});
