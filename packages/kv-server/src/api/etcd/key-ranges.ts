import type { KeyRange } from '@seaworthy/client/wire';

/** A part of a range, and whether it lies within one of some other ranges. */
export interface Segment {
  readonly range: KeyRange;
  readonly isCovered: boolean;
}

/** Cuts `whole` at the bounds of `others`, in ascending order. */
export function segmentsOf(whole: KeyRange, others: readonly KeyRange[]): Segment[] {
  const isCovered = sweepOf(others);
  const { key: from, end: to } = whole;
  if (to === null) return [{ range: whole, isCovered: isCovered(from) }];
  const bounds = others
    .flatMap(({ key, end }) => [key, end ?? Buffer.concat([key, Buffer.of(0)])])
    .filter((bound) => Buffer.compare(from, bound) < 0 && (to.length === 0 || Buffer.compare(bound, to) < 0))
    .sort((a, b) => Buffer.compare(a, b));
  return [from, ...bounds].map((key, at) => ({
    range: { key, end: bounds[at] ?? to },
    isCovered: isCovered(key),
  }));
}

/**
 * Returns a test of whether a key is in any of the ranges. Keys must be tested in ascending order: the ranges
 * are swept once.
 */
export function sweepOf(ranges: readonly KeyRange[]): (key: Uint8Array) => boolean {
  const sorted = ranges.toSorted((a, b) => Buffer.compare(a.key, b.key));
  let at = 0;
  return (key) => {
    while (at < sorted.length && endsBefore(sorted[at] as KeyRange, key)) at++;
    const range = sorted[at];
    return range !== undefined && Buffer.compare(range.key, key) <= 0;
  };
}

function endsBefore({ key: from, end }: KeyRange, key: Uint8Array): boolean {
  if (end === null) return Buffer.compare(from, key) < 0;
  return end.length > 0 && Buffer.compare(end, key) <= 0;
}
