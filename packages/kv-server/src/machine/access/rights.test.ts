import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { Rights } from './rights.ts';

const BYTES = [0, 1, 127, 128, 255];
const SHORT = BYTES.map((byte) => Buffer.of(byte));
const longer = (keys: readonly Buffer[]): Buffer[] =>
  keys.flatMap((key) => BYTES.map((byte) => Buffer.concat([key, Buffer.of(byte)])));
const BOUNDS = [...SHORT, ...longer(SHORT)];
/** The keys to probe. Every gap between two ranges that are built from `BOUNDS` contains at least one of these keys. */
const KEYS = [...BOUNDS, ...longer(longer(SHORT))];

it("a user's rights allow a range if and only if each of its keys is covered by a permission", () => {
  const random = new SeededRandom(1);
  const range = () => ({
    key: random.pick(BOUNDS),
    end: random.pick([null, Buffer.alloc(0), random.pick(BOUNDS), random.pick(BOUNDS)]),
  });
  const covers = ({ key, end }: ReturnType<typeof range>, other: Buffer): boolean =>
    end === null
      ? key.equals(other)
      : key.compare(other) <= 0 && (end.length === 0 || other.compare(end) < 0);
  for (let round = 0; round < 500; round++) {
    const ranges = Array.from({ length: random.below(6) }, range);
    const rights = new Rights(
      false,
      ranges.map((each) => ({ range: each, read: true, write: false })),
    );
    const wanted = range();
    const keys = KEYS.filter((key) => covers(wanted, key));
    if (keys.length === 0) continue;
    const isCovered = keys.every((key) => ranges.some((each) => covers(each, key)));
    expect([rights.has('read', wanted), rights.has('write', wanted)]).toEqual([isCovered, false]);
  }
});
