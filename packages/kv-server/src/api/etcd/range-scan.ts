import type { Action, KeyRange, Outcome } from '@seaworthy/client/wire';

import type { WhenWritable } from '../../admission/semaphore.ts';
import type { KeyValueStore } from '../../machine/keys/key-value-store.ts';
import type { RecordList } from '../../machine/keys/record-list.ts';
import type { RecordLocation } from '../../machine/keys/record-pages.ts';
import { countRange, scanRange, type Budget, type Scanned } from '../../machine/transactions/ranges.ts';
import type { CallContext } from '../grpc/method.ts';
import { deadlineExceeded } from '../grpc/status.ts';
import { etcdError } from './errors.ts';
import type { Filter } from './range-order.ts';
import type { EtcdStore } from './store.ts';

type Get = Extract<Action, { do: 'get' }>;

/** The budget of one step, which takes a millisecond or two. */
const STEP: Budget = { keys: 4_000, bytes: Infinity, versions: 100_000 };

const clients = new WeakMap<object, WhenWritable>();

/**
 * Returns the function by which the scheduler identifies a client, so all scans of a connection must share it. The
 * function runs the scan at once, because scans never wait for the connection to be writable.
 */
function clientOf(connection: object): WhenWritable {
  const client = clients.get(connection) ?? ((run) => run(true));
  clients.set(connection, client);
  return client;
}

/** Runs one step of a call's work in the time that the scan scheduler gives to the call's connection. */
function inSlice<Result>(store: EtcdStore, call: CallContext, step: () => Result): Promise<Result> {
  const run = async (): Promise<Result> => {
    if (call.isCancelled?.() === true) throw deadlineExceeded();
    const result = step();
    call.onProgress?.();
    return result;
  };
  const { gate } = call;
  if (gate !== undefined) gate.delayedReads++;
  return new Promise((resolve) =>
    store.service.scans.take(clientOf(call.caller.output ?? call), () => {
      if (gate !== undefined) gate.delayedReads--;
      resolve(run());
    }),
  );
}

/** Runs `work` to its end, with each piece as one step. */
export async function inSlices<Result>(
  store: EtcdStore,
  call: CallContext,
  work: Generator<void, Result, undefined>,
): Promise<Result> {
  for (;;) {
    const step = await inSlice(store, call, () => work.next());
    if (step.done === true) return step.value;
  }
}

/**
 * Reads the rest of a range in steps, directly from the store. The query for the first page has checked the
 * permission for the whole range, and the caller pins the history.
 */
export class RangeScan {
  readonly #store: EtcdStore;
  readonly #state: KeyValueStore;
  readonly #call: CallContext;
  readonly #action: Get;
  /** What is left of the range; null at its end. */
  #range: KeyRange | null;

  /** All scans of a range must get the same `state`, because a snapshot may replace the machine's state meanwhile. */
  constructor(store: EtcdStore, call: CallContext, action: Get, state: KeyValueStore) {
    this.#store = store;
    this.#state = state;
    this.#call = call;
    this.#action = action;
    this.#range = action.range;
  }

  get isDone(): boolean {
    return this.#range === null;
  }

  /** Runs one step, which adds keys to `list` as far as it has room. */
  async select(list: RecordList, filter: Filter | null): Promise<void> {
    const state = this.#state;
    await this.#step({ limit: 0 }, (action) =>
      // The scan ends when the budget of bytes is spent, so the list's entries stand in for bytes.
      scanRange(state, action, { ...STEP, bytes: list.length + list.room }, (location) => {
        if (filter === null || filter(state.stateAt(location))) state.refer(list, location);
        return list.length;
      }),
    );
  }

  /** Counts the keys that are left and that pass `filter`. */
  async countMatches(filter: Filter): Promise<number> {
    const state = this.#state;
    let matches = 0;
    const take = (location: RecordLocation): number => {
      if (filter(state.stateAt(location))) matches++;
      return 0;
    };
    while (!this.isDone)
      await this.#step({ limit: 0 }, (action) => scanRange(state, action, { ...STEP }, take));
    return matches;
  }

  /** Counts all keys that are left. */
  async count(): Promise<number> {
    let count = 0;
    while (!this.isDone)
      count += await this.#step({ limit: 0, reverse: false }, (action) =>
        countRange(this.#state, action, { ...STEP }),
      );
    return count;
  }

  #step(changes: Partial<Get>, scan: (action: Get) => Scanned): Promise<number> {
    const action = { ...this.#action, ...changes, range: this.#range as KeyRange };
    return inSlice(this.#store, this.#call, () => {
      if (!this.#state.holds(action.revision))
        throw etcdError('outOfRange', 'mvcc: required revision has been compacted');
      const { count, next } = scan(action);
      this.#range = restOf(action, next);
      return count;
    });
  }
}

/** An outcome that marks the whole range as not yet read. */
export function unread({ range: { key, end }, reverse }: Get): Extract<Outcome, { did: 'get' }> {
  return { did: 'get', items: [], count: 0, next: reverse ? (end ?? key) : key };
}

/** What is left of a range after a page that ended at `next`. */
export function restOf({ range: { key, end }, reverse }: Get, next: Uint8Array | null): KeyRange | null {
  if (next === null) return null;
  return reverse && end !== null ? { key, end: next } : { key: next, end };
}
