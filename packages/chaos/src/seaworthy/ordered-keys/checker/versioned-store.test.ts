import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import type { Item } from '../../../runner/history/keys.ts';
import { deletedAt } from './model.ts';
import { inOrder, VersionedStore } from './versioned-store.ts';

it('the versioned store returns the keys as they were at any past revision', () => {
  const random = new SeededRandom(1);
  const store = new VersionedStore();
  const present = new Map<string, Item>();
  const states: Item[][] = [[]];
  for (let revision = 1; revision <= 600; revision++) {
    const key = `k${random.below(40)}`;
    const item = { ...deletedAt(key, revision), version: random.below(2) };
    // The remaining revisions stand for changes to keys that are not checked.
    if (random.chance(0.7)) {
      store.add(revision, [item]);
      if (item.version === 0) present.delete(key);
      else present.set(key, item);
    }
    states.push([...present.values()].sort((a, b) => inOrder(a.key, b.key)));
  }
  expect(states.map((_, revision) => store.in({}, revision))).toEqual(states);
});
