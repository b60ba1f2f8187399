import type { Item } from '../../history/keys.ts';
import type { KeysRange } from '../../history/transaction.ts';
import { firstWhere } from './first-where.ts';

/** All keys as they were at every revision. */
export class VersionedStore {
  /** The versions of each key, oldest first. */
  readonly #items = new Map<string, Item[]>();
  readonly #sorted: string[] = [];
  /** In the order of revisions. */
  readonly revisions: { readonly revision: number; readonly changes: readonly Item[] }[] = [];

  add(revision: number, changes: readonly Item[]): void {
    this.revisions.push({ revision, changes });
    for (const item of changes) {
      const known = this.#items.get(item.key);
      if (known !== undefined) known.push(item);
      else {
        this.#items.set(item.key, [item]);
        this.#sorted.splice(
          firstWhere(this.#sorted, (key) => key > item.key),
          0,
          item.key,
        );
      }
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
    const item = this.#items.get(key)?.findLast(({ modRevision }) => modRevision <= revision);
    return item === undefined || item.version === 0 ? null : item;
  }

  /** The keys of a range as they were at `revision`, in their order. */
  in(range: KeysRange, revision: number): readonly Item[] {
    return this.#sorted.filter((key) => isIn(key, range)).flatMap((key) => this.find(key, revision) ?? []);
  }
}

export function isIn(key: string, range: KeysRange): boolean {
  if (typeof range === 'string') return key === range;
  if ('prefix' in range) return key.startsWith(range.prefix);
  return key >= (range.from ?? '') && (range.to === undefined || key < range.to);
}

/** The order of keys, which are ASCII here. */
export function inOrder(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
