import type { Reply } from '@seaworthy/client/wire';
import { keptBytes } from '@seaworthy/core/internal';

/** An encoded page of changes for one group of watches. */
export interface WatchPage {
  /** The first revision that the page covers. */
  readonly since: number;
  /** The store's revision at the time when the page was read. */
  readonly revision: number;
  /** The page holds all changes up to this revision. */
  readonly through: number;
  readonly isEmpty: boolean;
  readonly reply: Reply;
  /** The changes in `reply`. */
  readonly result: Uint8Array;
  readonly bytes: number;
}

/** The cache's capacity. */
const MAX_BYTES = 8 * 1_048_576;
/** The memory overhead of a cached page: its objects, and its entries in the maps. */
const PAGE_BYTES = 768;
/** A stale page below this size is not reused, because a lagging watch is better served by one large page. */
export const WORTHWHILE_BYTES = 16_384;

interface CachedPage<Group> {
  readonly group: Group;
  readonly page: WatchPage;
  /** The memory of the page, and of what was derived from it. */
  keptBytes: number;
}

/** Maps the `result` of each cached page to the function that charges additional memory to that page. */
const chargers = new WeakMap<Uint8Array, (bytes: number) => void>();

/**
 * Charges additional memory to a page. Use it for data that lives as long as the page's `result`, such as its encoding
 * for another API.
 */
export function chargeToPage(result: Uint8Array, bytes: number): void {
  chargers.get(result)?.(bytes);
}

/**
 * Caches recent pages, so that the watches of a `Group`, which all want the same changes, share one encoding. The page
 * that is in use stays cached even if it exceeds the capacity on its own, because each watch would otherwise hold its
 * own copy.
 */
export class WatchPageCache<Group extends object> {
  /** The cached pages, oldest first. */
  readonly #pages = new Set<CachedPage<Group>>();
  readonly #bySince = new Map<Group, Map<number, CachedPage<Group>>>();
  #bytes = 0;
  /**
   * The page that is in use. It also serves as a fast path, because thousands of watches may request the same page in a
   * row.
   */
  #latest: CachedPage<Group> | null = null;

  /** Whether a page is kept only because it is in use. */
  get isOverfull(): boolean {
    return this.#bytes > MAX_BYTES;
  }

  /** The page that starts at revision `since`; undefined if it must be read (again). */
  find(group: Group, since: number, revision: number): WatchPage | undefined {
    const latest = this.#latest;
    if (latest?.group === group && latest.page.since === since && latest.page.revision === revision)
      return latest.page;
    const cached = this.#bySince.get(group)?.get(since);
    if (cached === undefined) return undefined;
    const { page } = cached;
    if (page.revision !== revision && page.bytes < WORTHWHILE_BYTES) return undefined;
    this.#latest = cached;
    return page;
  }

  add(group: Group, page: WatchPage): void {
    let known = this.#bySince.get(group);
    if (known === undefined) {
      known = new Map<number, CachedPage<Group>>();
      this.#bySince.set(group, known);
    }
    const before = known.get(page.since);
    if (before !== undefined) this.#remove(before);
    const cached = { group, page, keptBytes: 0 };
    known.set(page.since, cached);
    this.#pages.add(cached);
    this.#latest = cached;
    chargers.set(page.result, (bytes) => this.#charge(cached, bytes));
    this.#charge(cached, PAGE_BYTES + keptBytes(page.result));
  }

  /** Drops the pages of a group that has no watches left. */
  forget(group: Group): void {
    for (const cached of this.#bySince.get(group)?.values() ?? []) this.#remove(cached);
    this.#bySince.delete(group);
  }

  /** Shrinks the cache to its capacity. Call it once no watch is waiting for the page in use. */
  trim(): void {
    this.#latest = null;
    this.#evict();
  }

  #charge(cached: CachedPage<Group>, bytes: number): void {
    cached.keptBytes += bytes;
    this.#bytes += bytes;
    this.#evict();
  }

  #evict(): void {
    if (!this.isOverfull) return;
    for (const oldest of this.#pages) {
      if (oldest !== this.#latest) this.#remove(oldest);
      if (this.#bytes <= MAX_BYTES) return;
    }
  }

  #remove(cached: CachedPage<Group>): void {
    const { group, page } = cached;
    this.#pages.delete(cached);
    this.#bySince.get(group)?.delete(page.since);
    chargers.delete(page.result);
    this.#bytes -= cached.keptBytes;
    if (this.#latest === cached) this.#latest = null;
  }
}
