import { expect, it } from 'vitest';

import { RangeIndex } from './range-index.ts';

const rangeOf = (from: string, to: string) => ({ key: Buffer.from(from), end: Buffer.from(to) });

function near<Item>(index: RangeIndex<Item>, key: string): Item[] {
  const items: Item[] = [];
  index.forEachNear(Buffer.from(key), (item) => items.push(item));
  return items;
}

it('the range index finds every range that contains a key, until that range is deleted', () => {
  const keys = ['', 'a', 'aa', 'ab', 'abc', 'b', 'a'.repeat(9_000), 'a'.repeat(9_001)];
  const pairs = keys.flatMap((from) => keys.map((to) => [from, to] as const));
  const index = new RangeIndex<readonly [string, string]>();
  for (const pair of pairs) index.add(rangeOf(...pair), pair);
  for (const key of keys) {
    const containing = pairs.filter(([from, to]) => from <= key && (to === '' || key < to));
    expect(near(index, key)).toEqual(expect.arrayContaining(containing));
  }
  for (const pair of pairs) index.delete(rangeOf(...pair), pair);
  expect(index.lookUps).toBe(0);
});

it('the range index visits only a few of 10,000 narrow ranges to look up a key', () => {
  const index = new RangeIndex<number>();
  for (let at = 10_000; at < 20_000; at++) index.add(rangeOf(`jobs/${at}`, `jobs/${at + 3}`), at);
  expect(near(index, 'jobs/15555').length).toBeLessThan(100);
});
