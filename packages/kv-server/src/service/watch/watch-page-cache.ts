import type { Reply } from '@seaworthy/client/wire';

/** An encoded page of changes for one group of watches. */
export interface WatchPage {
  /** The first revision that the page covers. */
  readonly since: number;
  /** The store's revision when it was read. */
  readonly revision: number;
  /** The page holds all changes up to this revision. */
  readonly through: number;
  readonly isEmpty: boolean;
  readonly reply: Reply;
  readonly bytes: number;
}

/** The cache's capacity. */
const MAX_BYTES = 8 * 1_048_576;
/** The overhead of a page. */
const PAGE_BYTES = 512;
/** A stale page below this size is not reused: a lagging watch is better served by one large page. */
const WORTHWHILE_BYTES = 16_384;

/** Caches recent pages, so that the watches of a `Group`, which want the same changes, share one encoding. */
export class WatchPageCache<Group extends object> {
  /** The oldest first. */
  readonly #pages = new Map<WatchPage, Group>();
  readonly #bySince = new WeakMap<Group, Map<number, WatchPage>>();
  #bytes = 0;
  /** Fast path: thousands of watches may request the same page in a row. */
  #latest: { readonly group: Group; readonly page: WatchPage } | null = null;

  /** The page that starts at revision `since`; undefined if it must be read (again). */
  find(group: Group, since: number, revision: number): WatchPage | undefined {
    const latest = this.#latest;
    if (latest?.group === group && latest.page.since === since && latest.page.revision === revision)
      return latest.page;
    const page = this.#bySince.get(group)?.get(since);
    if (page === undefined || (page.revision !== revision && page.bytes < WORTHWHILE_BYTES)) return undefined;
    this.#latest = { group, page };
    return page;
  }

  add(group: Group, page: WatchPage): void {
    let known = this.#bySince.get(group);
    if (known === undefined) {
      known = new Map<number, WatchPage>();
      this.#bySince.set(group, known);
    }
    const before = known.get(page.since);
    if (before !== undefined) this.#remove(before, known);
    known.set(page.since, page);
    this.#latest = { group, page };
    this.#pages.set(page, group);
    this.#bytes += PAGE_BYTES + page.bytes;
    for (const [oldest, owner] of this.#pages) {
      if (this.#bytes <= MAX_BYTES) return;
      this.#remove(oldest, this.#bySince.get(owner));
    }
  }

  #remove(page: WatchPage, known: Map<number, WatchPage> | undefined): void {
    this.#pages.delete(page);
    known?.delete(page.since);
    this.#bytes -= PAGE_BYTES + page.bytes;
  }
}
