import { binaryString, compareBytes } from '../util/byte-strings.ts';
import type { Comparison } from '../wire/index.ts';

/** The keys from `key` up to but not including `end`. An empty `end` means that there is no upper bound. */
export interface Interval {
  readonly key: Uint8Array;
  readonly end: Uint8Array;
}

/** One `list` call of a transaction. `covered` grows as the function iterates, and is null before the first key. */
export interface Scan {
  covered: Interval | null;
}

export function contains({ key, end }: Interval, candidate: Uint8Array): boolean {
  return compareBytes(key, candidate) <= 0 && (end.length === 0 || compareBytes(candidate, end) < 0);
}

/** What one attempt of a transaction has read, and the conditions under which all of it is still true. */
export class ReadSet {
  /** Keyed by `binaryString`. A missing key has the `modRevision` 0. */
  readonly #keys = new Map<string, { readonly key: Uint8Array; readonly modRevision: number }>();
  readonly #scans: Scan[] = [];

  addKey(key: Uint8Array, modRevision: number): void {
    this.#keys.set(binaryString(key), { key, modRevision });
  }

  beginScan(): Scan {
    const scan = { covered: null };
    this.#scans.push(scan);
    return scan;
  }

  /** The distinct ranges that were read. Each has a name that cannot collide with the name of a key. */
  get ranges(): ReadonlyMap<string, Interval> {
    const ranges = new Map<string, Interval>();
    for (const { covered } of this.#scans)
      if (covered !== null && contains(covered, covered.key))
        ranges.set(`${binaryString(covered.key)}\u0100${binaryString(covered.end)}`, covered);
    return ranges;
  }

  /**
   * Conditions that hold as long as the reads would still return the same results as at `revision`. A range's condition
   * detects inserted keys (phantoms). It cannot detect deleted keys, because the store compares only keys that exist,
   * so each listed key has a condition too.
   */
  conditions(revision: number): Comparison[] {
    const aspect = 'modRevision';
    const conditions: Comparison[] = [];
    for (const { key, modRevision } of this.#keys.values())
      conditions.push({ range: { key, end: null }, aspect, relation: 'equal', operand: modRevision });
    for (const range of this.ranges.values())
      conditions.push({ range, aspect, relation: 'less', operand: revision + 1 });
    return conditions;
  }

  /** The names of the keys and ranges that were read and that `writes` change. */
  changedBy(writes: ReadonlyMap<string, { readonly key: Uint8Array }>): string[] {
    const names = [...writes.keys()].filter((name) => this.#keys.has(name));
    for (const [name, range] of this.ranges)
      if ([...writes.values()].some(({ key }) => contains(range, key))) names.push(name);
    return names;
  }
}
