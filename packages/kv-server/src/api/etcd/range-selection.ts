import type { Action } from '@seaworthy/client/wire';

import type { KeyValueStore } from '../../machine/keys/key-value-store.ts';
import { RecordList, REFERENCE_BYTES, type CompareRecords } from '../../machine/keys/record-list.ts';
import type { CallContext } from '../grpc/method.ts';
import type { CallLists } from './call-lists.ts';
import type { Filter } from './range-order.ts';
import { inSlices, RangeScan } from './range-scan.ts';
import type { EtcdStore } from './store.ts';

/** The memory of a list and of its response, besides the references to its keys. */
const LIST_BYTES = 2_048;
/** A sorted list with a limit gathers at least this many further keys before it drops those beyond its limit. */
const SPARE_KEYS = 2_048;

/** The keys that a list wants from a range. */
export interface Selection {
  readonly state: KeyValueStore;
  /** The parts of the range, in the order in which they are scanned. Each part has its own revision. */
  readonly parts: readonly Extract<Action, { do: 'get' }>[];
  readonly filter: Filter | null;
  /** The scan ends after this many keys have passed the filter. */
  readonly scanned: number;
  /** Null for the order of the scan. */
  readonly order: CompareRecords | null;
  /** The list has only this many keys, which are the first in its order. */
  readonly kept: number;
  readonly withValues: boolean;
}

/**
 * Selects keys as references to the store's records, in memory that is proportional to the list and not to the range.
 * The keys are counted first, so that the memory is taken before the list is built. `count` is the number of keys in
 * the range. The caller pins the history.
 */
export async function select(
  store: EtcdStore,
  call: CallContext,
  lists: CallLists,
  { state, parts, filter, scanned, order, kept, withValues }: Selection,
  count: number,
): Promise<RecordList> {
  const most = order === null ? scanned : Math.min(scanned, 2 * kept + SPARE_KEYS);
  let capacity = Math.min(count, most);
  if (filter !== null && capacity > 2 * SPARE_KEYS) {
    let matches = 0;
    for (const part of parts) matches += await new RangeScan(store, call, part, state).countMatches(filter);
    capacity = Math.min(capacity, matches);
  }
  // Sorting and trimming both need a second array.
  const workBytes = capacity * REFERENCE_BYTES * (order === null && filter === null ? 1 : 2);
  await lists.take(LIST_BYTES + workBytes);
  let list = new RecordList(capacity, withValues);
  const dropsKeys = order !== null && capacity === most && most < scanned;
  for (const part of parts) {
    const scan = new RangeScan(store, call, part, state);
    while (!scan.isDone && list.room > 0) {
      await scan.select(list, filter);
      if (dropsKeys && list.room === 0) await inSlices(store, call, list.sort(order, kept));
    }
  }
  if (order !== null) await inSlices(store, call, list.sort(order, kept));
  if (list.room > 0) list = await inSlices(store, call, list.trimmed());
  list.seal();
  lists.give(workBytes - list.length * REFERENCE_BYTES);
  return list;
}
