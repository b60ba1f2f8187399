import type { KeyRange } from '@seaworthy/client/wire';

/** A part of a range, with a flag that tells whether any of a list of other ranges covers it. */
export interface Segment {
  readonly range: KeyRange;
  readonly isCovered: boolean;
}

/** Splits `whole` at the bounds of `others`, and returns the segments in ascending order. */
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
 * Returns a function that tests whether a key is in any of the ranges. Keys must be tested in ascending order, because
 * the function makes a single pass over the ranges.
 */
function sweepOf(ranges: readonly KeyRange[]): (key: Uint8Array) => boolean {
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
