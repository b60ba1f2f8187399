import type { SegmentFile } from './segment-list.ts';

/** The place of an entry: its file, and the byte at which its record begins. */
interface Place {
  readonly index: number;
  readonly file: SegmentFile;
  readonly at: number;
}

/** The entries `first` to `last`, whose records are consecutive in one file, starting at byte `at`. */
export interface Stretch {
  readonly file: SegmentFile;
  readonly at: number;
  readonly first: number;
  readonly last: number;
}

/** The distance between indexed places. At most this many bytes must be read and skipped to find an entry. */
const DISTANCE_BYTES = 64 * 1024;
/** The minimum number of places per file. Without it, a small file would be read from its beginning for each entry. */
const LEAST_PLACES_PER_FILE = 32;

/** How far apart the places in a file of the given size are. */
export function distanceIn(fileBytes: number): number {
  return Math.min(DISTANCE_BYTES, fileBytes / LEAST_PLACES_PER_FILE);
}

/**
 * A sparse index of where the log's entries are stored. It records a place at least every 64 KiB, and wherever an entry
 * does not directly follow its predecessor. The places ascend both by entry index and by position on the disk, because
 * a rewritten entry is appended at the end.
 */
export class Places {
  /** This array is only ever appended to, so a reader can iterate over it safely. */
  #places: Place[] = [];
  #last = 0;

  /**
   * Records that entry `index` was written at byte `at` of the newest file. It replaces all entries with the same or a
   * higher index.
   */
  add(index: number, file: SegmentFile, at: number, distance: number = DISTANCE_BYTES): void {
    const known = this.#places.at(-1);
    const follows = index === this.#last + 1 && known?.file === file;
    if (index <= this.#last) this.#places = this.#places.filter((place) => place.index < index);
    this.#last = index;
    if (!follows || at - known.at >= distance) this.#places.push({ index, file, at });
  }

  clear(): void {
    this.#places = [];
  }

  /** Forgets the places in `file` and in all earlier files. */
  dropThrough(file: SegmentFile): void {
    this.#places = this.#places.filter((place) => place.file.sequence > file.sequence);
  }

  /** Where the entries `from` to `through` are stored now. Later writes do not affect the iteration. */
  find(from: number, through: number): Generator<Stretch, void, undefined> {
    return stretches(this.#places, lastNotAfter(this.#places, from), through);
  }
}

/** The array position of the last place whose entry index is at most `index`, or -1 if there is no such place. */
function lastNotAfter(places: readonly Place[], index: number): number {
  let [low, high] = [-1, places.length - 1];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if ((places[middle] as Place).index <= index) low = middle;
    else high = middle - 1;
  }
  return low;
}

function* stretches(
  places: readonly Place[],
  start: number,
  through: number,
): Generator<Stretch, void, undefined> {
  for (let at = start; ; at++) {
    const place = places[at];
    if (place === undefined || place.index > through) return;
    const next = places[at + 1]?.index ?? Infinity;
    yield { file: place.file, at: place.at, first: place.index, last: Math.min(through, next - 1) };
  }
}
