import type { KeyRange } from '@seaworthy/client/wire';
import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { KeyValueStore } from '../../machine/keys/key-value-store.ts';
import { readChanges } from '../../machine/transactions/changes.ts';
import { ChangeMatcher } from './change-matcher.ts';

const keyAt = (at: number): Buffer => Buffer.from(String(at).padStart(4, '0'));
const rangeOf = (from: number, to: number): KeyRange => ({ key: keyAt(from), end: keyAt(to) });

function newStore(): KeyValueStore {
  const store = new KeyValueStore([1, 2]);
  store.keepHistory();
  return store;
}

/** Puts `count` consecutive keys at one revision. */
function put(store: KeyValueStore, first: number, count = 1): void {
  store.begin();
  for (let at = first; at < first + count; at++) store.write(keyAt(at), Buffer.from('v'), 0);
  store.commit();
}

/** All changes of a range from a revision on, with or without the help of a matcher. */
function changesOf(
  store: KeyValueStore,
  range: KeyRange,
  first: number,
  matcher?: ChangeMatcher<KeyRange>,
): string {
  let all = '';
  for (let since = first; since <= store.revision;) {
    const known = matcher?.knownOf(store, range);
    const page = readChanges(store, { range, previous: false, only: 'all' }, since, undefined, known);
    all += Buffer.from(page?.result ?? []).toString('latin1');
    since = (page?.through ?? Infinity) + 1;
  }
  return all;
}

it.each([1, 2, 3])('the matcher finds the same groups and changes as a search does: seed %i', (seed) => {
  const [random, store, matcher] = [new SeededRandom(seed), newStore(), new ChangeMatcher<KeyRange>()];
  const groups = new Set<KeyRange>();
  let seen = 0;
  for (let step = 0; step < 120; step++) {
    const from = random.below(1_000);
    const added = random.chance(0.3)
      ? { key: keyAt(from), end: null }
      : rangeOf(from, from + random.pick([2, 30, 900]));
    groups.add(added);
    matcher.add(added, added);
    const some = random.pick([...groups]);
    if (random.chance(0.3)) matcher.forget(some);
    if (groups.size > 12 && groups.delete(some)) matcher.delete(some, some);
    for (let left = random.pick([1, 20]); left > 0; left--)
      put(store, random.below(1_000), random.pick([1, 1, 1, 5, 300]));
    // A gap, as after a time without watches.
    if (random.chance(0.05)) seen = store.revision;
    if (random.chance(0.7)) {
      const { touched, through } = matcher.match(store, seen);
      const { journal } = store;
      const keys = [];
      for (let at = journal.find(seen + 1); at < journal.find(through + 1); at++)
        keys.push(store.keyAt(journal.locationAt(at)));
      const contains = ({ key, end }: KeyRange, changed: Uint8Array): boolean =>
        end === null
          ? Buffer.compare(changed, key) === 0
          : Buffer.compare(changed, key) >= 0 && Buffer.compare(changed, end) < 0;
      for (const group of groups) expect(touched.has(group)).toBe(keys.some((key) => contains(group, key)));
      seen = through;
    }
    const [range, since] = [random.pick([...groups]), Math.max(1, store.revision - random.below(60))];
    expect(changesOf(store, range, since, matcher)).toBe(changesOf(store, range, since));
  }
});

it('groups that each have one of many new changes read it without a search', () => {
  const [store, matcher] = [newStore(), new ChangeMatcher<KeyRange>()];
  const groups = Array.from({ length: 1_000 }, (_, at) => rangeOf(at, at + 1));
  for (const group of groups) matcher.add(group, group);
  for (let at = 0; at < groups.length; at++) put(store, at);
  expect(matcher.match(store, 0).touched.size).toBe(groups.length);
  const search = vi.spyOn(store.journalIndex, 'search');
  for (const [at, group] of groups.entries())
    expect(changesOf(store, group, 1, matcher)).toContain(keyAt(at).toString());
  expect(search).not.toHaveBeenCalled();
});

it('the matcher remembers nothing once there are too many matches, and still finds every group', () => {
  const [store, matcher] = [newStore(), new ChangeMatcher<KeyRange>()];
  const groups = [...Array.from({ length: 100 }, () => rangeOf(0, 5_000)), rangeOf(1_999, 2_000)];
  for (const group of groups) matcher.add(group, group);
  put(store, 0, 2_000);
  expect(matcher.match(store, 0).touched.size).toBe(groups.length);
  expect(groups.filter((group) => matcher.knownOf(store, group) !== undefined)).toEqual([]);
});

it('the matcher does not apply the positions of one store to the store that replaces it', () => {
  const [store, next, matcher, group] = [
    newStore(),
    newStore(),
    new ChangeMatcher<KeyRange>(),
    rangeOf(0, 1),
  ];
  matcher.add(group, group);
  put(store, 0, 2);
  matcher.match(store, 0);
  for (const at of [1, 0, 0]) put(next, at);
  expect(changesOf(next, group, 1, matcher)).toBe(changesOf(next, group, 1));
  matcher.match(next, 2);
  expect(changesOf(next, group, 1, matcher)).toBe(changesOf(next, group, 1));
});
