import type { KeyItem } from '@seaworthy/client/wire';

import type { CompareRecords } from '../../machine/keys/record-list.ts';
import { SORT, TARGETS, type RangeRequest } from './messages.ts';

/** Whether a range wants a key with these revisions. */
export type Filter = (key: Pick<KeyItem, 'createRevision' | 'modRevision'>) => boolean;

/** One order, for the decoded keys of a single page and for the records of a longer range. */
export interface Order {
  readonly ofItems: (a: KeyItem, b: KeyItem) => number;
  readonly ofRecords: CompareRecords;
}

const ORDERS: Readonly<Record<(typeof TARGETS)[number], Order>> = {
  KEY: {
    ofItems: (a, b) => Buffer.compare(a.key, b.key),
    ofRecords: (page, offset, other, at) => page.compareKeys(offset, other, at),
  },
  VERSION: {
    ofItems: (a, b) => a.version - b.version,
    ofRecords: (page, offset, other, at) => page.versionAt(offset) - other.versionAt(at),
  },
  CREATE: {
    ofItems: (a, b) => a.createRevision - b.createRevision,
    ofRecords: (page, offset, other, at) => page.createRevisionAt(offset) - other.createRevisionAt(at),
  },
  MOD: {
    ofItems: (a, b) => a.modRevision - b.modRevision,
    ofRecords: (page, offset, other, at) => page.modRevisionAt(offset) - other.modRevisionAt(at),
  },
  VALUE: {
    ofItems: (a, b) => Buffer.compare(a.value, b.value),
    ofRecords: (page, offset, other, at) => page.compareValue(offset, other.valueAt(at)),
  },
};

export function orderOf({ sort_target, sort_order }: RangeRequest): Order {
  const order = ORDERS[TARGETS[sort_target] ?? 'KEY'];
  if (sort_order !== SORT.descend) return order;
  return {
    ofItems: (a, b) => order.ofItems(b, a),
    ofRecords: (page, offset, other, at) => order.ofRecords(other, at, page, offset),
  };
}

export function isFiltered(request: RangeRequest): boolean {
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  return (
    min_mod_revision !== 0 || max_mod_revision !== 0 || min_create_revision !== 0 || max_create_revision !== 0
  );
}

/** Null if the range wants all its keys. */
export function filterOf(request: RangeRequest): Filter | null {
  if (!isFiltered(request)) return null;
  const isModified = within(Number(request.min_mod_revision), Number(request.max_mod_revision));
  const isCreated = within(Number(request.min_create_revision), Number(request.max_create_revision));
  return ({ modRevision, createRevision }) => isModified(modRevision) && isCreated(createRevision);
}

/** The bounds are in etcd's numbering, and a bound of 0 is absent. */
function within(least: number, most: number): (revision: number) => boolean {
  return (revision) => (least === 0 || revision + 1 >= least) && (most === 0 || revision + 1 <= most);
}
