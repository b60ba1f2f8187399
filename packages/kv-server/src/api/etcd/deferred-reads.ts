import type { Action, KeyRange, Outcome, Transaction } from '@seaworthy/client/wire';

import type { List } from '../grpc/lazy-list.ts';
import { GrpcError } from '../grpc/status.ts';
import { rangeRequest, type KeyValue, type TxnRequest, type TxnResponse } from './messages.ts';
import { unread } from './range-scan.ts';
import { RangePlan, type RangeContext } from './range.ts';
import { rangeOf } from './store.ts';

/*
 * The store limits the size of a transaction's answer, because every replica builds the answer and sessions keep it. A
 * transaction with a larger answer therefore runs without its reads. The reads are performed afterwards, page by page,
 * on the pinned history. They read at the transaction's revision, so the transaction is still atomic. A long answer within
 * that limit is read again in the same way, because its decoded keys would take many times its size while it is sent.
 */

/** Whether the store refused a transaction because its answer would be too large. */
export function isAnswerTooLarge(error: unknown): boolean {
  return error instanceof GrpcError && error.limit === 'answer';
}

/**
 * A copy of the transaction that returns no keys. The ranges stay in it, so that their permissions and revisions
 * are checked.
 */
export function withoutReads<Part extends Transaction>(part: Part): Part {
  const quiet = (action: Action): Action => {
    if (action.do === 'choose') return withoutReads(action);
    if (action.do === 'get') return { ...action, want: 'count', limit: 1 };
    return 'previous' in action ? { ...action, previous: false } : action;
  };
  return { ...part, then: part.then.map(quiet), else: part.else.map(quiet) };
}

/** A copy of the outcomes without any keys, and with each range marked as not yet read. */
export function withUnreadRanges(
  part: Transaction,
  succeeded: boolean,
  outcomes: readonly Outcome[],
): readonly Outcome[] {
  return (succeeded ? part.then : part.else).map((action, at) => {
    const outcome = outcomes[at] as Outcome;
    if (action.do === 'get') return unread(action);
    if (outcome.did === 'put') return { ...outcome, previous: null };
    if (outcome.did === 'delete') return { ...outcome, previous: [] };
    if (action.do !== 'choose' || outcome.did !== 'choose') return outcome;
    return { ...outcome, outcomes: withUnreadRanges(action, outcome.succeeded, outcome.outcomes) };
  });
}

/** Adds the previous keys to the response of a transaction that ran {@link withoutReads}. */
export class PreviousKeys {
  readonly #context: RangeContext;
  /** The ranges of the earlier deletions. A key that two deletions cover was deleted by the first. */
  readonly #deletions: KeyRange[] = [];

  constructor(context: RangeContext) {
    this.#context = context;
  }

  async addTo(response: TxnResponse, { success, failure }: TxnRequest): Promise<TxnResponse> {
    const responses = [...(response.responses ?? [])];
    for (const [at, operation] of (response.succeeded === true ? success : failure).entries()) {
      const { request_put: put, request_delete_range: deletion, request_txn: inner } = operation;
      const { response_put, response_delete_range, response_txn } = responses[at] ?? {};
      if (inner !== undefined) responses[at] = { response_txn: await this.addTo(response_txn ?? {}, inner) };
      if (put?.prev_kv === true) {
        const [prev_kv] = (await this.#read(put.key, new Uint8Array(0), [])).slice();
        if (prev_kv !== undefined) responses[at] = { response_put: { ...response_put, prev_kv } };
      }
      const deleted = Number(response_delete_range?.deleted ?? 0);
      if (deletion === undefined || deleted === 0) continue;
      if (deletion.prev_kv) {
        const { key, range_end } = deletion;
        // Deletions rarely overlap, and comparing each with all earlier ones would take quadratic time.
        const found = await this.#read(key, range_end, []);
        const prev_kvs = found.length > deleted ? await this.#read(key, range_end, this.#deletions) : found;
        responses[at] = { response_delete_range: { ...response_delete_range, prev_kvs } };
      }
      this.#deletions.push(rangeOf(deletion.key, deletion.range_end));
    }
    return { ...response, responses };
  }

  async #read(key: Uint8Array, range_end: Uint8Array, skipped: readonly KeyRange[]): Promise<List<KeyValue>> {
    // In etcd's numbering, the number of the transaction's revision names the state just before the transaction.
    const { store, revision } = this.#context;
    if (revision <= 1) return [];
    const plan = new RangePlan(store, rangeRequest.complete({ key, range_end, revision }));
    return await plan.listExcept(this.#context, skipped);
  }
}
