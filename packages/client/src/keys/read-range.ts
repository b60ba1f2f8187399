import { isSeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { encodeTransaction, type KeyRange } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import type { KeyValue } from './key-value.ts';
import { rangeAfter } from './list.ts';
import { onlyOutcome } from './transaction-results.ts';

/** All keys of a range, in order, as they were at one revision. */
export interface RangeSnapshot {
  readonly revision: number;
  readonly items: readonly KeyValue[];
  /** Aborted when the cluster that `revision` belongs to has been replaced. */
  readonly cluster: AbortSignal;
}

/** Bounds the attempts of a read that takes longer than the store keeps its history. */
const MAX_ATTEMPTS = 5;

/**
 * Reads a whole range into memory. Starts again if the read's revision is compacted, or the cluster is replaced,
 * between two pages. The timeout applies to each page separately.
 */
export async function readRange(
  backend: Backend,
  range: KeyRange,
  scopeBytes: number,
  options: CallOptions,
): Promise<RangeSnapshot> {
  for (let attempt = 1; ; attempt++) {
    const cluster = backend.cluster();
    try {
      const snapshot = await readPages(backend, range, scopeBytes, options);
      cluster.throwIfAborted();
      return { ...snapshot, cluster };
    } catch (error) {
      const isOutdated = cluster.aborted || (isSeaworthyError(error) && error.code === 'compacted');
      if (!isOutdated || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}

async function readPages(
  backend: Backend,
  whole: KeyRange,
  scopeBytes: number,
  options: CallOptions,
): Promise<Omit<RangeSnapshot, 'cluster'>> {
  const items: KeyValue[] = [];
  let revision = 0;
  for (let range: KeyRange | null = whole; range !== null;) {
    const get = { do: 'get', range, limit: 0, revision, reverse: false, want: 'values' } as const;
    const answer = await backend.query(encodeTransaction({ if: [], then: [get], else: [] }), options);
    if (revision === 0) revision = answer.revision;
    const page = onlyOutcome(answer, 'get', scopeBytes, revision);
    for (const item of page.items) items.push(item);
    range = rangeAfter(range, page.next, false);
  }
  return { revision, items };
}

/** The store's revision, read linearizably. It needs no rights on any key. */
export async function readRevision(backend: Backend, options: CallOptions): Promise<number> {
  return (await backend.query(encodeTransaction({ if: [], then: [], else: [] }), options)).revision;
}
