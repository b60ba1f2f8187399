import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { RangeIndex } from './range-index.ts';

const rangeOf = (from: string, to: string) => ({ key: Buffer.from(from), end: Buffer.from(to) });

function around(index: RangeIndex<number>, key: string): number[] {
  const items: number[] = [];
  index.forEachAround(Buffer.from(key), (item) => items.push(item));
  return items.sort((a, b) => a - b);
}

it.each([1, 2, 3, 4])('the range index finds the same ranges as a search through all: seed %i', (seed) => {
  const random = new SeededRandom(seed);
  // Few letters give equal, nested, empty and reversed ranges. An empty end means that the range has no end.
  const anyKey = (): string =>
    random.pick(['', 'a'.repeat(300)]) +
    Array.from({ length: random.below(5) }, () => random.pick(['\0', 'a', 'b'])).join('');
  const index = new RangeIndex<number>();
  const ranges = new Map<number, readonly [string, string]>();
  for (let step = 0; step < 2_000; step++) {
    if (ranges.size > 0 && random.chance(step < 1_000 ? 0.3 : 0.7)) {
      const item = random.pick([...ranges.keys()]);
      ranges.delete(item);
      index.delete(item);
    } else {
      const from = anyKey();
      const to = random.chance(0.6) ? from + random.pick(['\0', 'a', 'c']) : anyKey();
      ranges.set(step, [from, to]);
      index.add(rangeOf(from, to), step);
    }
    const key = anyKey();
    const containing = [...ranges].filter(([, [from, to]]) => from <= key && (to === '' || key < to));
    expect(around(index, key)).toEqual(containing.map(([item]) => item));
    expect(index.height).toBeLessThanOrEqual(1.45 * Math.log2(ranges.size + 2));
  }
  for (const item of ranges.keys()) index.delete(item);
  expect(index.height).toBe(0);
});

const padded = (at: number): string => String(at).padStart(5, '0');

it.each<[string, (at: number) => readonly [string, string]]>([
  ['overlap their neighbours', (at) => [padded(at), padded(at + 3)]],
  ['share a long prefix', (at) => [`${'p'.repeat(1_000)}${at}/`, `${'p'.repeat(1_000)}${at}0`]],
  [
    'have prefixes of many lengths',
    (at) => [`${'p'.repeat(at % 500)}${at}/`, `${'p'.repeat(at % 500)}${at}0`],
  ],
  ['have bounds with nothing in common', (at) => (at % 1_000 === 0 ? ['z', ''] : [`a${at}`, `b${at}`])],
])('the range index compares a key with few of 10,000 ranges that %s', (_, boundsAt) => {
  const index = new RangeIndex<number>();
  for (let at = 0; at < 10_000; at++) index.add(rangeOf(...boundsAt(at)), at);
  const compare = vi.spyOn(Buffer, 'compare');
  const found = around(index, boundsAt(5_000)[0]);
  const comparisons = compare.mock.calls.length;
  compare.mockRestore();
  expect(found).toContain(5_000);
  expect(comparisons).toBeLessThan(100);
});
