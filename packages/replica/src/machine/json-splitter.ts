import { MAX_DEPTH } from './strict-json.ts';

/** The approximate number of JSON characters in one piece of work, which takes about a millisecond. */
export const PIECE_SIZE = 65_536;
/** The size that each value adds to a piece, in addition to its characters. */
const VALUE_SIZE = 8;

/**
 * Consecutive elements of an array or properties of an object. A run either fits into one piece, or is a single child
 * that is larger than a piece.
 */
export interface Run {
  /** All keys of the object; null for an array. */
  readonly keys: readonly string[] | null;
  readonly from: number;
  readonly to: number;
  readonly isLarge: boolean;
}

/** Divides a value into pieces that each take a bounded time to process. The value must not change meanwhile. */
export class JsonSplitter {
  readonly pieceSize: number;
  /** Caches the keys of large objects. Listing keys cannot be split into pieces, so it is done only once. */
  readonly #keys = new Map<object, readonly string[]>();

  constructor(pieceSize: number) {
    this.pieceSize = pieceSize;
  }

  /** Whether `value` fits into one piece. Only a string, an array or an object can be too large. */
  isSmall(value: unknown): boolean {
    if (typeof value === 'string') return value.length <= this.pieceSize;
    return !isContainer(value) || this.#roomAfter(value, this.pieceSize, 0) >= 0;
  }

  *runsOf(parent: object): Generator<Run, void, undefined> {
    const keys = Array.isArray(parent) ? null : this.#keysOf(parent);
    const { length } = keys ?? (parent as readonly unknown[]);
    for (let from = 0; from < length;) {
      let to = from;
      for (let room = this.pieceSize; to < length; to++) {
        room = this.#roomAfter(childOf(parent, keys, to), room - (keys?.[to]?.length ?? 0), 0);
        if (room < 0) break;
      }
      const run = { keys, from, to: Math.max(to, from + 1), isLarge: to === from };
      yield run;
      from = run.to;
    }
  }

  /**
   * Returns how much of `room` is left after `value`. Returns a negative number as soon as it is clear that `value`
   * does not fit.
   */
  #roomAfter(value: unknown, room: number, depth: number): number {
    let left = room - VALUE_SIZE;
    if (typeof value === 'string') return left - value.length;
    if (!isContainer(value)) return left;
    if (depth === MAX_DEPTH) return -1;
    if (Array.isArray(value)) {
      for (let at = 0; at < value.length && left >= 0; at++)
        left = this.#roomAfter(value[at], left, depth + 1);
      return left;
    }
    const keys = this.#keysOf(value);
    for (let at = 0; at < keys.length && left >= 0; at++)
      left = this.#roomAfter(childOf(value, keys, at), left - (keys[at] as string).length, depth + 1);
    return left;
  }

  #keysOf(parent: object): readonly string[] {
    const keys = (this.#keys.size > 0 ? this.#keys.get(parent) : undefined) ?? Object.keys(parent);
    if (keys.length * VALUE_SIZE > this.pieceSize) this.#keys.set(parent, keys);
    return keys;
  }
}

export function childOf(parent: object, keys: readonly string[] | null, at: number): unknown {
  return keys === null
    ? (parent as readonly unknown[])[at]
    : (parent as Readonly<Record<string, unknown>>)[keys[at] as string];
}

/**
 * Typed arrays do not count as containers. They are not valid JSON, and listing their keys would create a string for
 * every byte.
 */
function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
}
