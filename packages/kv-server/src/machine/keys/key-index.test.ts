import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { keyHash, type HashSecret } from './key-hash.ts';
import { KeyIndex } from './key-index.ts';

const SECRET: HashSecret = [1, 2];

/** Keys that fall into the same table, where they collide. */
const CROWDED = Array.from({ length: 60_000 }, (_, number) => Buffer.from(`key ${number}`)).filter(
  (key) => keyHash(key, key.length, SECRET) >>> 24 === 7,
);

const hashOf = (key: Uint8Array): number => keyHash(key, key.length, SECRET);

/**
 * Creates an index in which a key's location is its position in the list `keys`, so that the index can look the key up.
 */
function indexOf(keys: readonly Uint8Array[]): KeyIndex {
  return new KeyIndex(
    SECRET,
    (location, key) => Buffer.compare(keys[location % keys.length] as Uint8Array, key) === 0,
  );
}

function locationIn(index: KeyIndex, key: Uint8Array): number | undefined {
  const number = index.find(hashOf(key), key);
  return number === undefined ? undefined : index.locationOf(number);
}

describe('KeyIndex', () => {
  it('agrees with a Map while colliding keys are added and removed', async () => {
    expect(CROWDED.length).toBeGreaterThan(150);
    const steps = fc.array(
      fc.record({
        act: fc.constantFrom('set' as const, 'set' as const, 'delete' as const),
        place: fc.nat({ max: CROWDED.length - 1 }),
      }),
      { maxLength: 400, size: 'max' },
    );
    await fc.assert(
      fc.property(steps, (list) => {
        const index = indexOf(CROWDED);
        /** Maps each key's position in `CROWDED` to its location and its number. */
        const model = new Map<number, [location: number, number: number]>();
        for (const { act, place } of list) {
          const hash = hashOf(CROWDED[place] as Buffer);
          const before = model.get(place);
          if (act === 'delete') {
            if (before !== undefined) index.remove(hash, before[1]);
            model.delete(place);
          } else {
            // A key's location alternates between its position in the list and that position plus the length of the
            // list.
            const location = before?.[0] === place ? place + CROWDED.length : place;
            if (before !== undefined) index.move(before[1], location);
            model.set(place, [location, before === undefined ? index.add(hash, location) : before[1]]);
          }
        }
        expect(index.size).toBe(model.size);
        for (const [place, key] of CROWDED.entries())
          expect(locationIn(index, key)).toBe(model.get(place)?.[0]);
      }),
    );
  });

  it('distinguishes keys whose hashes are equal', () => {
    const byHash = new Map<number, Buffer>();
    let pair: Buffer[] = [];
    for (let number = 0; pair.length === 0; number++) {
      const key = Buffer.from(`${number}`);
      const twin = byHash.get(hashOf(key));
      if (twin !== undefined) pair = [twin, key];
      byHash.set(hashOf(key), key);
    }
    const index = indexOf(pair);
    const [one, other] = pair as [Buffer, Buffer];
    const hash = hashOf(one);
    const first = index.add(hash, 0);
    expect(locationIn(index, other)).toBeUndefined();
    index.add(hash, 1);
    expect([locationIn(index, one), locationIn(index, other)]).toEqual([0, 1]);
    index.remove(hash, first);
    expect([locationIn(index, one), locationIn(index, other)]).toEqual([undefined, 1]);
  });

  it('does not grow when keys are repeatedly added and removed', () => {
    const keys = CROWDED.slice(0, 40);
    const index = indexOf(keys);
    const numbers = keys.map((key, place) => index.add(hashOf(key), place));
    const { heldBytes } = index;
    for (let round = 0; round < 1_000; round++) {
      const place = round % keys.length;
      const hash = hashOf(keys[place] as Buffer);
      index.remove(hash, numbers[place] as number);
      numbers[place] = index.add(hash, place);
    }
    expect(index.heldBytes).toBe(heldBytes);
  });

  it('throws when it is asked to remove a key under the wrong number', () => {
    const index = indexOf(CROWDED);
    const hash = hashOf(CROWDED[0] as Buffer);
    expect(index.add(hash, 0)).toBe(0);
    expect(() => index.remove(hash, 1)).toThrow(RangeError);
  });

  it('keeps locations of more than 32 bits', () => {
    const key = Buffer.from('k');
    const index = new KeyIndex(SECRET, () => true);
    const number = index.add(hashOf(key), 2 ** 32);
    expect(locationIn(index, key)).toBe(2 ** 32);
    index.move(number, 2 ** 45 + 1);
    expect(locationIn(index, key)).toBe(2 ** 45 + 1);
  });
});
