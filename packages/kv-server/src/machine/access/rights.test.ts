import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { Permission } from './permission.ts';
import { Rights } from './rights.ts';
import { Role } from './role.ts';

const BYTES = [0, 1, 127, 128, 255];
const SHORT = BYTES.map((byte) => Buffer.of(byte));
const longer = (keys: readonly Buffer[]): Buffer[] =>
  keys.flatMap((key) => BYTES.map((byte) => Buffer.concat([key, Buffer.of(byte)])));
const BOUNDS = [...SHORT, ...longer(SHORT)];
/** The keys to probe. Every gap between two ranges that are built from `BOUNDS` contains at least one of these keys. */
const KEYS = [...BOUNDS, ...longer(longer(SHORT))];

function roleOf(ranges: readonly { key: Buffer; end: Buffer | null }[]): Role {
  const texts = ranges.map(({ key, end }) => ({
    key: key.toString('base64'),
    end: end?.toString('base64') ?? null,
  }));
  return new Role(texts.map((text) => new Permission({ ...text, read: true, write: false })));
}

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
    const cut = random.below(6);
    const rights = new Rights(false, [roleOf(ranges.slice(0, cut)), roleOf(ranges.slice(cut))]);
    const wanted = range();
    // Replicas of all releases must also agree on ranges without keys.
    expect(rights.has('read', wanted)).toBe(new Rights(false, [roleOf(ranges)]).has('read', wanted));
    const keys = KEYS.filter((key) => covers(wanted, key));
    if (keys.length === 0) continue;
    const isCovered = keys.every((key) => ranges.some((each) => covers(each, key)));
    expect([rights.has('read', wanted), rights.has('write', wanted)]).toEqual([isCovered, false]);
  }
});

it('a request with many keys does not search each of many roles for each key', () => {
  const keys = Array.from({ length: 1_000 }, (_, at) => Buffer.from(`key-${at}`));
  const rights = new Rights(
    false,
    keys.map((key) => roleOf([{ key, end: null }])),
  );
  const searches = vi.spyOn(Role.prototype, 'coverageOf');
  expect(keys.every((key) => rights.hasKey('read', key))).toBe(true);
  expect(rights.hasKey('read', 'other')).toBe(false);
  expect(searches.mock.calls.length).toBeLessThan(20_000);
  searches.mockRestore();
});
