import { distanceIn, Places, type Stretch } from './places.ts';
import type { SegmentSeal } from './record.ts';
import { sealOf, type SegmentHeader } from './segment-header.ts';

/** One file of the log. */
export interface SegmentFile {
  readonly sequence: number;
  readonly path: string;
  readonly seal: SegmentSeal;
  /** The highest index of an entry in this file that may still be part of the log, or 0 if there is no such entry. */
  highest: number;
}

/**
 * Lists the files of the log, oldest first, and tracks which files are no longer needed. The last file is the live
 * segment, to which records are appended.
 */
export class SegmentList {
  #files: SegmentFile[] = [];
  readonly #places = new Places();
  /** The distance in bytes between indexed places in the live file. */
  #distance = 0;

  get files(): readonly SegmentFile[] {
    return this.#files;
  }

  add(path: string, header: SegmentHeader): void {
    this.#files.push({ sequence: header.sequence, path, seal: sealOf(header), highest: 0 });
    this.#distance = distanceIn(header.bytes);
  }

  /** Entry `index` was written to the live file, at byte `at`. */
  noteEntry(index: number, at: number): void {
    const live = this.#files.at(-1);
    if (live === undefined) return;
    live.highest = Math.max(live.highest, index);
    this.#places.add(index, live, at, this.#distance);
  }

  /** A reset was written to the live file, which makes all earlier entries obsolete. */
  noteReset(): void {
    for (const file of this.#files) file.highest = 0;
    this.#places.clear();
  }

  /**
   * Removes from the list and returns the files that hold nothing beyond `base`. These are always the oldest files, so
   * that no gap arises, and never the live file. Everything noted so far must be durable.
   */
  takeDead(base: number): readonly SegmentFile[] {
    let count = 0;
    while (count < this.#files.length - 1 && (this.#files[count]?.highest ?? Infinity) <= base) count++;
    const dead = this.#files.splice(0, count);
    const newest = dead.at(-1);
    if (newest !== undefined) this.#places.dropThrough(newest);
    return dead;
  }

  /** Where the entries `from` to `through` are stored. They must be in the log; see {@link Places.find}. */
  find(from: number, through: number): Generator<Stretch, void, undefined> {
    return this.#places.find(from, through);
  }
}
