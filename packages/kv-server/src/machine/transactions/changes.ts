import { encodeChange, type KeyChange, type WatchRequest } from '@seaworthy/client/wire';

import type { FoundChanges } from '../keys/journal-index.ts';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import { itemBytes } from './ranges.ts';

type Selection = Pick<WatchRequest, 'range' | 'previous' | 'only'>;

/** The encoded changes of a range, and the revision up to which they are complete. */
export interface ChangePage {
  readonly result: Uint8Array;
  readonly isEmpty: boolean;
  readonly through: number;
}

/** The journal positions, in ascending order, of all changes of a range from `from` up to, but not including, `to`. */
export interface KnownChanges {
  readonly from: number;
  readonly to: number;
  readonly positions: readonly number[];
}

/** Known changes are taken in pieces of this many, since the page may be full long before their end. */
const KNOWN_AT_ONCE = 256;
/** A page ends after the revision that makes it exceed this many bytes. */
const PAGE_BYTES = 524_288;
/** The most keys that are compared for one page, so that a read does not block the event loop. */
const MAX_COMPARED = 20_000;
/**
 * The size limit for the changes of one revision, because native clients reject messages that are larger. A single
 * deletion can exceed the limit, since its previous values may amount to the whole store.
 */
export const MAX_REVISION_BYTES = 48 * 1_048_576;

/**
 * Reads a page of changes, starting at the revision `since`. A revision is never split across pages. Returns null if
 * the changes of `since` alone are too large. The part of the journal that `known` covers is not searched.
 */
export function readChanges(
  store: KeyValueStore,
  request: Selection,
  since: number,
  maxFirstBytes = MAX_REVISION_BYTES,
  known?: KnownChanges,
): ChangePage | null {
  const page = pageOf(store, request, since, maxFirstBytes, encodeChange, known);
  // Sort the index only after reading the page. Sorting first could give the page a different length than
  // `measureChanges` has just reported.
  store.journalIndex.sortSome();
  if (page === null) return null;
  const { pieces, through } = page;
  return { result: Buffer.concat(pieces), isEmpty: pieces.length === 0, through };
}

/** About how long the result of {@link readChanges} would be. It copies nothing. */
export function measureChanges(
  store: KeyValueStore,
  request: Selection,
  since: number,
  known?: KnownChanges,
): number {
  const measure = ({ item, previous }: KeyChange) => ({
    length: itemBytes(item) + (previous === null ? 0 : itemBytes(previous)),
  });
  const pieces = pageOf(store, request, since, MAX_REVISION_BYTES, measure, known)?.pieces;
  return pieces?.reduce((sum, { length }) => sum + length, 0) ?? MAX_REVISION_BYTES;
}

function pageOf<Piece extends { readonly length: number }>(
  store: KeyValueStore,
  { range, previous, only }: Selection,
  since: number,
  maxFirstBytes: number,
  pieceOf: (change: KeyChange) => Piece,
  known: KnownChanges | undefined,
): { readonly pieces: readonly Piece[]; readonly through: number } | null {
  const { journal, revision: newest } = store;
  const pieces: Piece[] = [];
  let bytes = 0;
  let compared = 0;
  /** The position before which the page ends. */
  let { end } = journal;
  /** The revision of the last piece, and the index of that revision's first piece. */
  let current = 0;
  let first = 0;
  for (let from = journal.find(since); from < end;) {
    const { positions, next, work } = takeKnown(known, from) ?? store.journalIndex.search(range, from);
    for (const at of positions) {
      if (at >= end) break;
      if (only !== 'all' && journal.isDeletionAt(at) !== (only === 'deletes')) continue;
      const revision = journal.revisionAt(at);
      const location = journal.locationAt(at);
      const before = previous && journal.bytesAt(at) > 0 ? store.itemAt(journal.previousAt(at) - 1) : null;
      const piece = pieceOf({ item: store.itemAt(location), previous: before });
      if (revision > current) {
        current = revision;
        first = pieces.length;
      }
      pieces.push(piece);
      bytes += piece.length;
      if (bytes > PAGE_BYTES) end = endOf(store, revision, end);
      if (bytes <= (revision === since ? maxFirstBytes : Math.min(maxFirstBytes, MAX_REVISION_BYTES)))
        continue;
      return revision === since ? null : { pieces: pieces.slice(0, first), through: current - 1 };
    }
    compared += work;
    if (compared > MAX_COMPARED) end = endOf(store, journal.revisionAt(next - 1), end);
    from = next;
  }
  return { pieces, through: end < journal.end ? journal.revisionAt(end) - 1 : newest };
}

/** The next known changes from the position `from` on; null if that position is not covered. */
function takeKnown(known: KnownChanges | undefined, from: number): FoundChanges | null {
  if (known === undefined || from < known.from || from >= known.to) return null;
  let [low, high] = [0, known.positions.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((known.positions[middle] as number) < from) low = middle + 1;
    else high = middle;
  }
  const positions = known.positions.slice(low, low + KNOWN_AT_ONCE);
  return { positions, next: known.positions[low + KNOWN_AT_ONCE] ?? known.to, work: positions.length };
}

/** The position after the changes of `revision`, or `limit` if that comes first. */
function endOf({ journal }: KeyValueStore, revision: number, limit: number): number {
  return journal.revisionAt(limit - 1) > revision ? journal.find(revision + 1) : limit;
}
