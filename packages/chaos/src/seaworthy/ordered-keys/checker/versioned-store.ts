import type { Item } from '../../../runner/history/keys.ts';
import type { KeysRange } from '../../../runner/history/transaction.ts';
import { firstWhere } from './first-where.ts';

/** The number of revisions that share a list of keys. */
const SEGMENT_REVISIONS = 64;

/** The sorted keys that exist at any revision from `first` up to the start of the next segment. */
interface Segment {
  readonly first: number;
  readonly keys: string[];
}

/** All keys as they were at every revision. */
export class VersionedStore {
  /** The versions of each key, oldest first. */
  readonly #items = new Map<string, Item[]>();
  /**
   * Limits a range read to the keys that existed around its revision. Locks and leases leave many deleted keys behind,
   * and visiting them all would be slow.
   */
  readonly #segments: Segment[] = [];
  /** In the order of revisions. */
  readonly revisions: { readonly revision: number; readonly changes: readonly Item[] }[] = [];

  add(revision: number, changes: readonly Item[]): void {
    if (this.revisions.length % SEGMENT_REVISIONS === 0)
      this.#segments.push({ first: revision, keys: this.in({}, revision).map(({ key }) => key) });
    const { keys } = this.#segments.at(-1) as Segment;
    this.revisions.push({ revision, changes });
    for (const item of changes) {
      const known = this.#items.get(item.key);
      if (known === undefined) this.#items.set(item.key, [item]);
      else known.push(item);
      const position = firstWhere(keys, (key) => key >= item.key);
      if (keys[position] !== item.key) keys.splice(position, 0, item.key);
    }
  }

  /** The revisions from `first` to `last`. */
  between(first: number, last: number): VersionedStore['revisions'] {
    const from = firstWhere(this.revisions, ({ revision }) => revision >= first);
    return this.revisions.slice(
      from,
      firstWhere(this.revisions, ({ revision }) => revision > last),
    );
  }

  /** A key as it was at `revision`; null if it did not exist then. */
  find(key: string, revision: number): Item | null {
    const versions = this.#items.get(key) ?? [];
    const item = versions[firstWhere(versions, ({ modRevision }) => modRevision > revision) - 1];
    return item === undefined || item.version === 0 ? null : item;
  }

  /** The keys of a range as they were at `revision`, in key order. */
  in(range: KeysRange, revision: number): readonly Item[] {
    const segment = this.#segments[firstWhere(this.#segments, ({ first }) => first > revision) - 1];
    return (segment?.keys ?? [])
      .filter((key) => isIn(key, range))
      .flatMap((key) => this.find(key, revision) ?? []);
  }
}

export function isIn(key: string, range: KeysRange): boolean {
  if (typeof range === 'string') return key === range;
  if ('prefix' in range) return key.startsWith(range.prefix);
  return key >= (range.from ?? '') && (range.to === undefined || key < range.to);
}

/** Compares two keys. All keys here are ASCII. */
export function inOrder(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
