import { endOf, type Bytes } from './bytes.ts';
import type { Item, Range, Reader } from './store.ts';

/** A key, or a folder: all keys that begin with `name`, which ends with a slash. */
export interface Row {
  readonly name: Bytes;
  /** Null for a folder. */
  readonly item: Item | null;
}

/** Specifies which keys are listed, and which page of them. */
export interface ListRequest {
  readonly prefix: Bytes;
  /** Whether keys are listed without folders. */
  readonly isFlat: boolean;
  /** The key at which the page begins. Empty for the first page. */
  readonly from: Bytes;
  /**
   * If not null, the page is defined by its end instead of its beginning, and ends before this key. An empty string
   * selects the last page.
   */
  readonly before: Bytes | null;
}

export interface Listing {
  readonly rows: readonly Row[];
  readonly hasPrevious: boolean;
  /** The key at which the next page begins. Null on the last page. */
  readonly next: Bytes | null;
}

export const PAGE_ROWS = 50;
const BATCH_KEYS = 200;

export function rangeOf(prefix: Bytes): Range {
  return { from: prefix, to: endOf(prefix) };
}

function isEmpty({ from, to }: Range): boolean {
  return to !== '' && from >= to;
}

/**
 * Reads up to `wanted` rows from one end of a range. This is a skip scan: after finding a large folder, it jumps over
 * the rest of the folder's keys.
 */
async function scan(
  reader: Pick<Reader, 'range'>,
  { prefix, isFlat }: ListRequest,
  whole: Range,
  { wanted, reverse }: { readonly wanted: number; readonly reverse: boolean },
): Promise<Row[]> {
  const rows: Row[] = [];
  let limit = wanted;
  for (let range = whole; rows.length < wanted && !isEmpty(range);) {
    const { items, hasMore } = await reader.range(range, { limit, reverse, keysOnly: true });
    for (const item of items) {
      const slash = isFlat ? -1 : item.key.indexOf('/', prefix.length);
      const name = slash < 0 ? item.key : item.key.slice(0, slash + 1);
      if (name !== rows.at(-1)?.name) rows.push({ name, item: slash < 0 ? item : null });
    }
    const last = rows.at(-1);
    if (!hasMore || last === undefined) break;
    // Continuing after a key requires appending a zero byte, which could make the bound longer than the server allows.
    // The next request therefore starts at the last key itself, unless that key was the only result.
    const after = last.item === null ? endOf(last.name) : items.length > 1 ? last.name : `${last.name}\0`;
    range = reverse ? { ...range, to: last.name } : { ...range, from: after };
    limit = BATCH_KEYS;
  }
  return rows.slice(0, wanted);
}

/** Reads a page. Its cost does not depend on the number of keys, or on where the page is. */
export async function readListing(reader: Pick<Reader, 'range'>, request: ListRequest): Promise<Listing> {
  const all = rangeOf(request.prefix);
  const forward = (range: Range, wanted: number): Promise<Row[]> =>
    scan(reader, request, range, { wanted, reverse: false });
  const { before } = request;
  if (before !== null) {
    const isLast = before === '' || (all.to !== '' && before >= all.to);
    const range = isLast ? all : { ...all, to: before };
    const rows = await scan(reader, request, range, { wanted: PAGE_ROWS + 1, reverse: true });
    if (rows.length <= PAGE_ROWS) return await readListing(reader, { ...request, from: '', before: null });
    const [next] = isLast ? [] : await forward({ ...all, from: before }, 1);
    return { rows: rows.slice(0, PAGE_ROWS).reverse(), hasPrevious: true, next: next?.name ?? null };
  }
  const isFirst = request.from <= all.from;
  const rows = await forward(isFirst ? all : { ...all, from: request.from }, PAGE_ROWS + 1);
  // If all keys of this page have been deleted, show the last page instead.
  if (rows.length === 0 && !isFirst) return await readListing(reader, { ...request, before: '' });
  const hasPrevious = !isFirst && (await forward({ ...all, to: request.from }, 1)).length > 0;
  return { rows: rows.slice(0, PAGE_ROWS), hasPrevious, next: rows[PAGE_ROWS]?.name ?? null };
}
