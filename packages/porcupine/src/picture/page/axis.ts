import { lowerBound } from '../../page/index.ts';
import type { Model } from './model.ts';

export type Scale = 'order' | 'time';

/**
 * Maps the points of the history to positions on the axis. On the `order` scale, the points are evenly spaced, and on
 * the `time` scale, they are placed by their recorded times. If only some operations are shown, only their points take
 * up space on the `order` scale.
 */
export class Axis {
  readonly scale: Scale;
  /** Where the axis ends. */
  readonly end: number;
  /** The length of the shortest span that can be shown. */
  readonly closest: number;
  readonly #model: Model;
  /** The axis position of each entry of `model.points`. */
  readonly #at: Float64Array;

  constructor(model: Model, scale: Scale, shown: Uint8Array | undefined) {
    const { times } = model.data;
    this.#model = model;
    this.scale = times === null ? 'order' : scale;
    if (times !== null && scale === 'time') {
      const first = times[0] ?? 0;
      this.#at = Float64Array.from(times, (time) => time - Math.min(0, first));
      this.closest = 0.005;
    } else {
      this.#at = evenly(model, shown);
      this.closest = 4;
    }
    const last = this.#at.at(-1) ?? 0;
    this.end = last + Math.max(this.closest / 2, last * 0.004);
  }

  begin(number: number): number {
    return this.#at[this.#model.call[number]!]!;
  }

  /** Where an operation ends. An operation of unknown outcome extends to the end of the axis. */
  finish(number: number): number {
    return this.ofRank(this.#model.return[number]!);
  }

  /** Returns the axis position of the entry of `model.points` with this index. */
  ofRank(rank: number): number {
    return this.#at[rank] ?? this.end;
  }

  /** Returns the axis position of any point, interpolating between two known points if necessary. */
  ofPoint(point: number): number {
    const { points } = this.#model;
    const after = lowerBound(points.length, point, (i) => points[i]!);
    if (after === points.length) return this.end;
    if (points[after] === point || after === 0) return this.#at[after]!;
    const share = (point - points[after - 1]!) / (points[after]! - points[after - 1]!);
    return this.#at[after - 1]! + (this.#at[after]! - this.#at[after - 1]!) * share;
  }

  /** Returns the index of the first entry of `model.points` that lies at or after a position on the axis. */
  rankAt(place: number): number {
    return lowerBound(this.#at.length, place, (i) => this.#at[i]!);
  }
}

function evenly({ points, call, return: ends, count }: Model, shown: Uint8Array | undefined): Float64Array {
  const used = new Uint8Array(points.length).fill(shown === undefined ? 1 : 0);
  if (shown !== undefined) {
    for (let i = 0; i < count; i++) {
      if (shown[i] === 0) continue;
      used[call[i]!] = 1;
      if (ends[i]! < points.length) used[ends[i]!] = 1;
    }
  }
  let reached = 0;
  return Float64Array.from(used, (counts) => (reached += counts));
}
