import { batch, signal } from '@preact/signals';

import type { Bytes } from './bytes.ts';
import { Counts, type KeyCount } from './counts.ts';
import { rangeOf, readListing, type Listing, type ListRequest } from './listing.ts';
import { pollKeys, type Failure } from './poll-keys.ts';
import { partsOf, within } from './readable.ts';
import { allowed } from './rights.ts';
import { Sizes } from './sizes.ts';

/** A page as it is shown. */
export interface ListPage extends Listing {
  readonly request: ListRequest;
  readonly revision: number;
  /** The size of each key's value. A key is missing until its value has been read. */
  readonly sizes: ReadonlyMap<Bytes, number>;
}

/** The most recently read page. It stays until the next page has arrived, so it may be of another prefix. */
export const listPage = signal<ListPage | null>(null);
export const listFailure = signal<Failure | null>(null);
export const counts: Counts = new Counts();

function isComplete({ hasPrevious, next }: Listing): boolean {
  return !hasPrevious && next === null;
}

/**
 * The number of keys with the page's prefix. If all rows fit on one page, their counts are added up, which saves a
 * request.
 */
export function totalOf(page: ListPage): KeyCount | null {
  if (!isComplete(page)) return counts.of(page.request.prefix, page.revision);
  const total = { keys: 0, isRough: false };
  for (const { name, item } of page.rows) {
    const part = item === null ? counts.of(name, page.revision) : { keys: 1, isRough: false };
    if (part === null) return null;
    total.keys += part.keys;
    total.isRough ||= part.isRough;
  }
  return total;
}

/** Keeps {@link listPage} and the counts up to date until `end`. */
export function followList(request: ListRequest, end: AbortSignal): void {
  const reading = new Sizes();
  let page: ListPage | null = null;
  let isCounting = false;
  const readable = allowed('read');
  const [first] = partsOf(rangeOf(request.prefix), readable);
  batch(() => {
    listFailure.value = first === undefined ? { code: 'permission_denied', message: '' } : null;
    if (first === undefined) listPage.value = null;
  });
  if (first === undefined) return;
  void pollKeys(
    {
      probe: (reader) => reader.range(first, { limit: 1, keysOnly: true }),
      update: async (unfiltered, { revision }) => {
        const reader = within(unfiltered, readable);
        const listing = page?.revision === revision ? page : await readListing(reader, request);
        // The rows are useful even without their sizes.
        await reading.read(reader, listing.rows, Date.now()).catch(() => undefined);
        end.throwIfAborted();
        const sizes = new Map<Bytes, number>();
        for (const { name, item } of listing.rows) {
          const size = item === null ? null : reading.of(item);
          if (size !== null) sizes.set(name, size);
        }
        if (listing !== page || sizes.size > page.sizes.size) page = { ...listing, request, revision, sizes };
        batch(() => {
          listPage.value = page;
          listFailure.value = null;
        });
        if (isCounting) return;
        isCounting = true;
        const folders = listing.rows.flatMap(({ name, item }) => (item === null ? [name] : []));
        // The rows do not wait for the counts. A count that fails is tried again in the next round.
        void counts
          .read(reader, isComplete(listing) ? folders : [request.prefix, ...folders], revision)
          .catch(() => undefined)
          .finally(() => (isCounting = false));
      },
      fail: (failure) =>
        batch(() => {
          if (page === null || failure.code === 'permission_denied') listPage.value = null;
          listFailure.value = failure;
        }),
    },
    end,
  );
}
