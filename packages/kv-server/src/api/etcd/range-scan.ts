import type { Action, KeyRange, Outcome } from '@seaworthy/client/wire';

import type { WhenWritable } from '../../admission/semaphore.ts';
import type { KeyValueStore } from '../../machine/keys/key-value-store.ts';
import type { RecordList } from '../../machine/keys/record-list.ts';
import { countRange, scanRange, type Budget, type Scanned } from '../../machine/transactions/ranges.ts';
import type { CallContext } from '../grpc/method.ts';
import { deadlineExceeded } from '../grpc/status.ts';
import { etcdError } from './errors.ts';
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

/**
 * Reads the rest of a range in steps, directly from the store. The query for the first page has checked the
 * permission for the whole range, and the caller pins the history.
 */
export class RangeScan {
  readonly #store: EtcdStore;
  /** The scan continues on this state even if a snapshot replaces the machine's state. */
  readonly #state: KeyValueStore;
  readonly #call: CallContext;
  readonly #action: Get;
  /** What is left of the range; null at its end. */
  #range: KeyRange | null;
  readonly #client: WhenWritable;

  constructor(store: EtcdStore, call: CallContext, action: Get) {
    this.#store = store;
    this.#state = store.machine.store;
    this.#call = call;
    this.#action = action;
    this.#range = action.range;
    this.#client = clientOf(call.caller.output ?? call);
  }

  get isDone(): boolean {
    return this.#range === null;
  }

  /** Runs one step, which adds at most `limit` keys to `list`. */
  async select(list: RecordList, limit: number): Promise<void> {
    const state = this.#state;
    await this.#step({ limit }, (action) =>
      scanRange(state, action, { ...STEP }, (location) => {
        state.refer(list, location);
        return 0;
      }),
    );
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
    const run = async (): Promise<number> => {
      if (this.#call.isCancelled?.() === true) throw deadlineExceeded();
      if (!this.#state.holds(action.revision))
        throw etcdError('outOfRange', 'mvcc: required revision has been compacted');
      const { count, next } = scan(action);
      this.#range = restOf(action, next);
      this.#call.onProgress?.();
      return count;
    };
    const { gate } = this.#call;
    if (gate !== undefined) gate.delayedReads++;
    return new Promise((resolve) =>
      this.#store.service.scans.take(this.#client, () => {
        if (gate !== undefined) gate.delayedReads--;
        resolve(run());
      }),
    );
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
