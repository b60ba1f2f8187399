import type { Reply } from '@seaworthy/client/wire';

/** Changes that were read for somebody. */
export interface WatchPage {
  /** The first revision that it is about. */
  readonly since: number;
  /** The store's revision when it was read. */
  readonly revision: number;
  /** These are all changes up to this revision. */
  readonly through: number;
  readonly isEmpty: boolean;
  readonly reply: Reply;
  readonly bytes: number;
}

/** Memory for pages that others may want, too. */
const MAX_BYTES = 8 * 1_048_576;
/** What a page takes beside its changes. */
const PAGE_BYTES = 512;
/** Whoever is behind gets so much at once, rather than each small page that others got. */
const WORTHWHILE_BYTES = 16_384;

/** Remembers what was read last, so that all who want the same get the same bytes. `Group`: those who do. */
export class WatchPageCache<Group extends object> {
  /** The oldest first. */
  readonly #pages = new Map<WatchPage, Group>();
  readonly #bySince = new WeakMap<Group, Map<number, WatchPage>>();
  #bytes = 0;
  /** Thousands may ask for it, one after the other. */
  #latest: { readonly group: Group; readonly page: WatchPage } | null = null;

  /** What follows from revision `since` on; undefined if that must be read (again). */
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
