import type { KeyRange } from '@seaworthy/client/wire';

import { mapKeyOf } from '../../machine/bytes.ts';
import type { KeyValueStore } from '../../machine/keys/key-value-store.ts';
import type { KnownChanges } from '../../machine/transactions/changes.ts';
import { RangeIndex } from './range-index.ts';

/** The most comparisons of keys with ranges in one tick of the event loop. */
const COMPARED_AT_ONCE = 50_000;
/** The most matches that are remembered, for all groups together. They take 8 bytes each. */
const MAX_REMEMBERED = 131_072;

/** The journal positions of all changes of a group from the position `from` on. */
interface Matches {
  readonly from: number;
  readonly positions: number[];
}

/**
 * Matches new changes against the ranges of groups of watches. It remembers where it found the changes of each group.
 * Without that, a thousand changes for a thousand groups would make each group search all the changes again.
 */
export class ChangeMatcher<Group> {
  /** Groups that watch a single key, by the key. */
  readonly #byKey = new Map<string, Set<Group>>();
  readonly #ranges = new RangeIndex<Group>();
  #size = 0;
  readonly #matches = new Map<Group, Matches>();
  #remembered = 0;
  /** The store whose positions are remembered. A snapshot replaces it with one that has other positions. */
  #store: KeyValueStore | null = null;
  /** The position before which all changes have been matched. */
  #to = 0;

  /** Keeps the bytes of `range` until the group is deleted. */
  add({ key, end }: KeyRange, group: Group): void {
    this.#size++;
    if (end !== null) return this.#ranges.add({ key, end }, group);
    const name = mapKeyOf(key);
    this.#byKey.set(name, (this.#byKey.get(name) ?? new Set()).add(group));
  }

  delete({ key, end }: KeyRange, group: Group): void {
    this.forget(group);
    if (--this.#size === 0) this.#store = null;
    if (end !== null) return this.#ranges.delete(group);
    const name = mapKeyOf(key);
    const others = this.#byKey.get(name);
    others?.delete(group);
    if (others?.size === 0) this.#byKey.delete(name);
  }

  /**
   * Finds the groups that the changes after the revision `seen` affect. It stops between two revisions if there are too
   * many changes for one tick, so the result holds up to the revision `through`.
   */
  match(store: KeyValueStore, seen: number): { readonly touched: Set<Group>; readonly through: number } {
    const { journal } = store;
    const from = journal.find(seen + 1);
    if (store !== this.#store || from !== this.#to) this.forgetAll();
    const touched = new Set<Group>();
    let [at, left, remembers] = [from, COMPARED_AT_ONCE, true];
    const visit = (group: Group): void => {
      left--;
      touched.add(group);
      remembers &&= this.#remember(group, from, at);
    };
    let through = store.revision;
    for (; at < journal.end && (remembers || touched.size < this.#size); at++) {
      const changed = journal.revisionAt(at);
      if (left <= 0 && changed > journal.revisionAt(at - 1)) {
        through = changed - 1;
        break;
      }
      const key = store.peekKeyAt(journal.locationAt(at));
      if (this.#byKey.size > 0) this.#byKey.get(mapKeyOf(key))?.forEach(visit);
      this.#ranges.forEachAround(key, visit);
      left -= 1 + this.#ranges.height;
    }
    [this.#store, this.#to] = [store, at];
    return { touched, through };
  }

  /** The changes of a group that need no search, if any are remembered. */
  knownOf(store: KeyValueStore, group: Group): KnownChanges | undefined {
    const matches = store === this.#store ? this.#matches.get(group) : undefined;
    return matches && { from: matches.from, to: this.#to, positions: matches.positions };
  }

  /** Call when no watch of the group has changes left to read. */
  forget(group: Group): void {
    this.#remembered -= this.#matches.get(group)?.positions.length ?? 0;
    this.#matches.delete(group);
  }

  forgetAll(): void {
    this.#matches.clear();
    this.#remembered = 0;
    this.#store = null;
  }

  /** Returns false if there is no room. All matches are then forgotten, since those of a group must have no gap. */
  #remember(group: Group, from: number, position: number): boolean {
    if (++this.#remembered > MAX_REMEMBERED) {
      this.forgetAll();
      return false;
    }
    const matches = this.#matches.get(group);
    if (matches === undefined) this.#matches.set(group, { from, positions: [position] });
    else matches.positions.push(position);
    return true;
  }
}
