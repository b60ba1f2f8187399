import { GET_RULES, type GetOptions } from '../options.ts';
import { FLAG, optionsCheck } from '../system/check-options.ts';
import { abortedBy } from '../system/timeouts.ts';
import { toRange, encodeTransaction, type Encoding, type KeyRange, type Keys } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import { readPlain, readRaw, type KeyValue } from './key-value.ts';
import { onlyOutcome } from './transaction-results.ts';
import { checkBounds, RANGE_RULES, SCAN_RULES, WHOLE } from './validate.ts';

/**
 * Selects the keys that begin with `prefix`, or the keys from `from` up to but not including `to`. Without these
 * options, all keys are selected.
 */
export interface RangeOptions {
  readonly prefix?: Bytes | undefined;
  readonly from?: Bytes | undefined;
  readonly to?: Bytes | undefined;
}

export interface ListOptions extends RangeOptions, GetOptions {
  /** The maximum number of keys. */
  readonly limit?: number | undefined;
  /** Lists the keys in descending order. */
  readonly reverse?: boolean | undefined;
  /** Leaves out the values. */
  readonly keysOnly?: boolean | undefined;
  /** Reads the keys as they were at this revision. Default: the current one. */
  readonly revision?: number | undefined;
  /**
   * Speeds up large scans: an item's key and value are getters that read from the page that contains the item. Such an
   * item keeps the page in memory, and cannot be spread, cloned or compared.
   */
  readonly raw?: boolean | undefined;
}

const checkListOptions = optionsCheck<ListOptions>({
  ...SCAN_RULES,
  ...GET_RULES,
  revision: WHOLE,
  raw: FLAG,
});
const checkCountOptions = optionsCheck<RangeOptions & GetOptions>({
  ...RANGE_RULES,
  ...GET_RULES,
  revision: WHOLE,
});

export function keysIn({ prefix, from, to }: RangeOptions): Keys<Bytes> {
  return prefix === undefined ? { from, to } : { prefix };
}

/** Reads a range page by page. All pages are read at the revision of the first page. */
export async function* list(
  backend: Backend,
  encoding: Encoding<Bytes>,
  options: ListOptions,
): AsyncGenerator<KeyValue, void, undefined> {
  checkListOptions('list', options);
  checkBounds('a range', options);
  const { limit = Infinity, reverse = false, keysOnly = false } = options;
  let range: KeyRange | null = toRange(keysIn(options), encoding);
  let revision = options.revision ?? 0;
  let left = limit;
  const read = options.raw === true ? readRaw : readPlain;
  while (range !== null && left > 0) {
    const want = keysOnly ? 'keys' : 'values';
    const most = left === Infinity ? 0 : left;
    const page = { do: 'get', range, limit: most, revision, reverse, want } as const;
    const answer = await backend.query(encodeTransaction({ if: [], then: [page], else: [] }), options);
    // Later pages read at the first page's revision, because the keys may have changed meanwhile.
    if (revision === 0) revision = answer.revision;
    const { items, next } = onlyOutcome(answer, 'get', encoding.scope.length, revision, read);
    for (const item of items) {
      if (options.signal?.aborted === true) throw abortedBy(options.signal);
      yield item;
    }
    left -= items.length;
    range = rangeAfter(range, next, reverse);
  }
}

export async function count(
  backend: Backend,
  encoding: Encoding<Bytes>,
  options: RangeOptions & GetOptions,
): Promise<number> {
  checkCountOptions('count', options);
  checkBounds('a range', options);
  let range: KeyRange | null = toRange(keysIn(options), encoding);
  let revision = options.revision ?? 0;
  let sum = 0;
  while (range !== null) {
    const page = { do: 'get', range, limit: 0, revision, reverse: false, want: 'count' } as const;
    const answer = await backend.query(encodeTransaction({ if: [], then: [page], else: [] }), options);
    if (revision === 0) revision = answer.revision;
    const outcome = onlyOutcome(answer, 'get');
    sum += outcome.count;
    range = rangeAfter(range, outcome.next, false);
  }
  return sum;
}

/** The rest of a range after a page; null at its end. */
export function rangeAfter(
  { key, end }: KeyRange,
  next: Uint8Array | null,
  reverse: boolean,
): KeyRange | null {
  if (next === null) return null;
  return reverse ? { key, end: next } : { key: next, end };
}
