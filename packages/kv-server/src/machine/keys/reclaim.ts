import type { Journal } from './journal.ts';
import type { KeyDirectory } from './key-directory.ts';
import type { KeyNumber } from './key-index.ts';
import { recordBytes } from './record-page.ts';
import { offsetOf, type RecordLocation, type RecordPages } from './record-pages.ts';

/** The number of compacted changes that each revision frees, so that a long history is never freed all at once. */
const FORGOTTEN_EACH = 64;
/**
 * One more compacted change is freed per this many bytes written, because one large value may push many small
 * changes out of the history.
 */
const BYTES_FORGOTTEN_EACH = 256;
/**
 * One page is compacted for this many bytes written. At least a tenth of each compacted page is garbage, so compaction
 * frees memory at least as fast as the writes use it.
 */
const BYTES_COMPACTED_EACH = 16_384;
/**
 * For each change, the search for a page to compact may examine this many pages without success. Garbage that
 * shares a page with recent changes must stay as long as those changes are in the history. Without this limit,
 * every small write would search thousands of pages during that time.
 */
const SEARCHED_EACH = 8;
/** One more page may be searched per this many bytes written, so that the search keeps up with large values. */
const BYTES_SEARCHED_EACH = 32;

/**
 * The number of compacted changes to free after a revision with the given `changes` and `bytes`. The result exceeds the
 * number of changes that the revision added, so no backlog builds up.
 */
export function changesToForget(changes: number, bytes: number): number {
  return FORGOTTEN_EACH + 2 * (changes - 1) + Math.ceil(bytes / BYTES_FORGOTTEN_EACH);
}

/** Compacts pages in proportion to the `changes` and `bytes` of a revision. Returns whether more could be compacted. */
export function compactSome(
  records: RecordPages,
  keys: KeyDirectory,
  journal: Journal,
  changes: number,
  bytes: number,
): boolean {
  const pages = Math.ceil((changes * recordBytes(0, 0) + bytes) / BYTES_COMPACTED_EACH);
  const maxMisses = changes * SEARCHED_EACH + Math.ceil(bytes / BYTES_SEARCHED_EACH);
  // Compaction must not move the records of changes that are still in the journal.
  const since = journal.start < journal.end ? journal.revisionAt(journal.start) - 1 : Infinity;
  const onMoved = (from: RecordLocation, to: RecordLocation): void =>
    followMove(records, keys, journal, from, to);
  for (let left = pages; left > 0 && records.isWasteful; left--)
    if (!records.compact(since, journal.start, maxMisses, onMoved)) return false;
  return records.isWasteful;
}

/** Removes the oldest change from the journal, and releases the records that only this change needed. */
export function releaseOldest(records: RecordPages, keys: KeyDirectory, journal: Journal): void {
  const at = journal.start;
  const location = journal.locationAt(at);
  const previous = journal.previousAt(at);
  const bytes = journal.bytesAt(at);
  // If the previous record is a tombstone, the journal counts 0 bytes for it, but the record still takes space.
  if (previous !== 0) records.release(previous - 1, bytes === 0 ? undefined : recordBytes(bytes, 0));
  if (journal.isDeletionAt(at)) {
    const key = records.pageAt(location).peekKey(offsetOf(location));
    const hash = keys.hashOf(key);
    const number = keys.find(hash, key);
    if (number !== undefined && keys.locationOf(number) === location) {
      keys.remove(hash, number);
      records.pageAt(location).end(offsetOf(location), at);
      records.release(location);
    }
  }
  journal.shift();
}

/** Updates the references to a record that was copied to another page. */
function followMove(
  records: RecordPages,
  keys: KeyDirectory,
  journal: Journal,
  from: RecordLocation,
  to: RecordLocation,
): void {
  const at = records.pageAt(to).endedAt(offsetOf(to));
  if (at === null) {
    const key = records.pageAt(to).peekKey(offsetOf(to));
    keys.move(keys.find(keys.hashOf(key), key) as KeyNumber, to);
    return;
  }
  // The change that ended the record refers to it as its previous version.
  if (journal.previousAt(at) !== from + 1) throw new RangeError(`change ${at} did not end record ${from}`);
  journal.setPrevious(at, to + 1);
  const next = journal.locationAt(at);
  records.pageAt(next).setPrevious(offsetOf(next), to + 1);
}
