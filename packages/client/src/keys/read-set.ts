import { binaryString, compareBytes } from '../util/byte-strings.ts';
import type { Comparison } from '../wire/index.ts';

/** The keys from `key` on and before `end`; an empty `end` is no end. */
export interface Interval {
  readonly key: Uint8Array;
  readonly end: Uint8Array;
}

/** One `list` of a transaction. `covered` grows as the function iterates; null before the first key. */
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

  /** The ranges that were read, each once, by a name that no key has. */
  get ranges(): ReadonlyMap<string, Interval> {
    const ranges = new Map<string, Interval>();
    for (const { covered } of this.#scans)
      if (covered !== null && contains(covered, covered.key))
        ranges.set(`${binaryString(covered.key)}\u0100${binaryString(covered.end)}`, covered);
    return ranges;
  }

  /**
   * The conditions that hold if reading again would give what was read at `revision`. A range's
   * condition finds inserted keys (phantoms). It cannot find deleted ones, because the store compares
   * only keys that exist, so each listed key has a condition too.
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
