import type { Interval } from '../access/permissions.ts';
import type { Item, Range, Reader } from './store.ts';

export type RangeReader = Pick<Reader, 'range' | 'count'>;

/**
 * Counting needs one request for each readable part of a range, so a range with more parts than this is not counted.
 */
const MAX_COUNTED_PARTS = 20;

/** The parts of a range that lie in `allowed`, in order. */
export function partsOf(range: Range, allowed: readonly Interval[]): readonly Range[] {
  return allowed
    .map(({ from, to }) => ({
      from: from > range.from ? from : range.from,
      to: to !== null && (range.to === '' || to < range.to) ? to : range.to,
    }))
    .filter(({ from, to }) => to === '' || from < to);
}

/**
 * A reader that leaves out the keys that the user may not read. If a request included such keys, the server would
 * refuse the whole range.
 */
export function within(reader: RangeReader, allowed: readonly Interval[]): RangeReader {
  return {
    range: async (range, options = {}) => {
      const { limit = Infinity, reverse = false } = options;
      const parts = partsOf(range, allowed);
      const items: Item[] = [];
      let revision = 0;
      for (const part of reverse ? parts.toReversed() : parts) {
        if (items.length >= limit) return { revision, items, hasMore: true };
        const batch = await reader.range(
          part,
          limit === Infinity ? options : { ...options, limit: limit - items.length },
        );
        items.push(...batch.items);
        ({ revision } = batch);
        if (batch.hasMore) return { revision, items, hasMore: true };
      }
      return { revision, items, hasMore: false };
    },
    count: async (range) => {
      const parts = partsOf(range, allowed);
      if (parts.length > MAX_COUNTED_PARTS) return null;
      let sum = 0;
      for (const part of parts) {
        const keys = await reader.count(part);
        if (keys === null) return null;
        sum += keys;
      }
      return sum;
    },
  };
}
