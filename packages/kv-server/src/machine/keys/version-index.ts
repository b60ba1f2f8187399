import type { KeyNumber } from './key-index.ts';
import { offsetOf, type RecordLocation, type RecordPages } from './record-pages.ts';

/** The marks of a key are at least this many versions apart. */
const STRIDE = 32;
/** A key with fewer marks has none, because following so few versions takes only microseconds. */
const MIN_MARKS = 8;
/** The marks of freed changes are dropped each time this many more changes have been freed. */
const TRIMMED_EACH = 16_384;

/** A version of a key, from which a search can start. */
interface Mark {
  readonly revision: number;
  readonly location: RecordLocation;
  /** Grows by one with each change of the key, including deletions. Only differences between ordinals have meaning. */
  ordinal: number;
}

interface Walk {
  /** The first record that is not later than the wanted revision; null if the key has none. */
  readonly location: RecordLocation | null;
  readonly skipped: number;
  /** Every {@link STRIDE}th skipped version, newest first. Their ordinals count down from 0 at the walk's start. */
  readonly passed: Mark[];
}

/**
 * Finds a key's version at a past revision. Each record links to the previous one, and following those links is slow
 * for a key that changes all the time. A read that has to go far back therefore leaves marks, among which later reads
 * search. Writes pay nothing for this.
 *
 * A search uses only marks that are later than the wanted revision. Their changes are still in the journal, so their
 * records have been neither moved nor freed, and the key's number has not been given to another key.
 */
export class VersionIndex {
  readonly #records: RecordPages;
  /** Oldest first. */
  readonly #marks = new Map<KeyNumber, Mark[]>();
  #trimmedAt = 0;

  constructor(records: RecordPages) {
    this.#records = records;
  }

  /**
   * The record of a key as of `revision`, which must still be in memory, or null if the key did not exist then. Every
   * later version is subtracted from `budget`, whether or not it was visited, so the result is the same on all replicas.
   */
  find(
    number: KeyNumber,
    newest: RecordLocation,
    revision: number,
    budget?: { versions: number },
  ): RecordLocation | null {
    const page = this.#records.pageAt(newest);
    const offset = offsetOf(newest);
    if (page.modRevisionAt(offset) <= revision) return page.versionAt(offset) === 0 ? null : newest;
    const { location, skipped } = this.#search(number, newest, revision);
    if (budget !== undefined) budget.versions -= skipped;
    return location === null || this.#records.deletedAt(location) !== Infinity ? null : location;
  }

  /** Call when changes have been freed: all before the journal position `start`, of which the last had `revision`. */
  trim(start: number, revision: number): void {
    if (start - this.#trimmedAt < TRIMMED_EACH) return;
    this.#trimmedAt = start;
    for (const [number, marks] of this.#marks) {
      marks.splice(0, firstAfter(marks, revision));
      if (marks.length < MIN_MARKS) this.#marks.delete(number);
    }
  }

  #search(number: KeyNumber, newest: RecordLocation, revision: number): Omit<Walk, 'passed'> {
    const marks = this.#marks.get(number) ?? [];
    const last = marks.at(-1);
    if (last === undefined || last.revision <= revision) {
      const walk = this.#walk(newest, revision);
      // Any earlier marks are dropped, because the number of versions between them and the new ones is unknown.
      if (walk.passed.length >= MIN_MARKS) this.#marks.set(number, walk.passed.reverse());
      return walk;
    }
    const recent = this.#walk(newest, last.revision);
    const newestOrdinal = last.ordinal + recent.skipped;
    for (const mark of shifted(recent.passed, newestOrdinal))
      if (mark.ordinal - last.ordinal >= STRIDE) marks.push(mark);
    const first = firstAfter(marks, revision);
    const start = marks[first] as Mark;
    const { location, skipped, passed } = this.#walk(start.location, revision);
    if (first === 0 && passed.length > 0)
      this.#marks.set(number, shifted(passed, start.ordinal).concat(marks));
    return { location, skipped: newestOrdinal - start.ordinal + skipped };
  }

  /** The record at `from` never gets a mark, since its transaction may still be rolled back. */
  #walk(from: RecordLocation, wanted: number): Walk {
    const passed: Mark[] = [];
    for (let location = from, skipped = 0; ;) {
      const page = this.#records.pageAt(location);
      const offset = offsetOf(location);
      const revision = page.modRevisionAt(offset);
      if (revision <= wanted) return { location, skipped, passed };
      if (skipped > 0 && skipped % STRIDE === 0) passed.push({ revision, location, ordinal: -skipped });
      skipped++;
      const previous = page.previousAt(offset);
      if (previous === 0) return { location: null, skipped, passed };
      location = previous - 1;
    }
  }
}

/** Puts the marks of a walk into ascending order, and gives them their ordinals. `ordinal` is that of the walk's start. */
function shifted(passed: Mark[], ordinal: number): Mark[] {
  for (const mark of passed) mark.ordinal += ordinal;
  return passed.reverse();
}

/** The index of the first mark that is later than `revision`. */
function firstAfter(marks: readonly Mark[], revision: number): number {
  let [low, high] = [0, marks.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((marks[middle] as Mark).revision <= revision) low = middle + 1;
    else high = middle;
  }
  return low;
}
