import {
  WIDE_SHAPE,
  type Action,
  type Comparison,
  type KeyRange,
  type Outcome,
  type Relation,
} from '@seaworthy/client/wire';

import { LazyList } from '../grpc/lazy-list.ts';
import type { CallContext } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import type { Done } from '../shared/store-calls.ts';
import type { CallLists } from './call-lists.ts';
import { checkKeysDiffer } from './distinct-keys.ts';
import { etcdError, failAfterChange } from './errors.ts';
import { isLeaseId, numberOfLease } from './lease-ids.ts';
import type {
  Compare,
  DeleteRequest,
  DeleteResponse,
  PutRequest,
  PutResponse,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from './messages.ts';
import { COMPARE_TARGETS } from './messages.ts';
import { checkRange, RangePlan, type RangeContext } from './range.ts';
import { leaseOf, rangeOf, type EtcdStore } from './store.ts';

/** Maximum number of entries in each list of a transaction. */
export const MAX_OPERATIONS = 128;
/**
 * Maximum number of conditions and operations in a transaction, including nested transactions. Grows with
 * `--max-transaction-keys`.
 */
export const MAX_NESTED_OPERATIONS = 8_192;
/**
 * The ranges of a transaction may return twice the size of the store plus this many bytes. Only ranges that overlap
 * many times reach this limit.
 */
const MAX_REPEATED_BYTES = 64 * 1_048_576;
/** Approximate size of a key's metadata in a response. */
const KEY_OVERHEAD_BYTES = 64;

export function checkPut({ key, value, lease, ignore_value, ignore_lease }: PutRequest): void {
  if (key.length === 0) throw etcdError('invalidArgument', 'key is not provided');
  if (ignore_value && value.length > 0) throw etcdError('invalidArgument', 'value is provided');
  if (ignore_lease && lease !== 0) throw etcdError('invalidArgument', 'lease is provided');
}

export function putAction(request: PutRequest): Action {
  const { key, value, lease, prev_kv, ignore_value, ignore_lease } = request;
  const action = { do: 'put', key, value, lease: leaseOf(lease), previous: prev_kv } as const;
  return ignore_value || ignore_lease
    ? { ...action, keeps: { value: ignore_value, lease: ignore_lease } }
    : action;
}

export function putResponse(store: EtcdStore, outcome: Outcome | undefined): PutResponse {
  const previous = outcome?.did === 'put' ? outcome.previous : null;
  return previous === null ? {} : { prev_kv: store.keyValue(previous) };
}

export function checkDelete({ key }: DeleteRequest): void {
  if (key.length === 0) throw etcdError('invalidArgument', 'key is not provided');
}

export function deleteAction({ key, range_end, prev_kv }: DeleteRequest): Extract<Action, { do: 'delete' }> {
  return { do: 'delete', range: rangeOf(key, range_end), previous: prev_kv };
}

export function deleteResponse(store: EtcdStore, outcome: Outcome | undefined): DeleteResponse {
  if (outcome?.did !== 'delete') return {};
  return { deleted: outcome.deleted, prev_kvs: outcome.previous.map(store.keyValue) };
}

/** Throws a `GrpcError` if etcd would refuse the transaction regardless of the store's contents. */
export function checkTxn(request: TxnRequest, scale = 1): void {
  checkParts(request, 1, { count: 0, most: MAX_NESTED_OPERATIONS * scale });
  checkKeysDiffer(request);
}

/**
 * Applies the limits of the store too, so that no work is spent on a transaction that the store would refuse.
 */
function checkParts(
  { compare, success, failure }: TxnRequest,
  depth: number,
  total: { count: number; readonly most: number },
): void {
  total.count += compare.length + success.length + failure.length;
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > MAX_OPERATIONS || depth > WIDE_SHAPE.depth)
    throw etcdError('invalidArgument', 'too many operations in txn request');
  if (total.count > total.most)
    throw etcdError(
      'invalidArgument',
      `too many operations in txn request: more than ${total.most} in all (--max-transaction-keys)`,
    );
  if (compare.some(({ key }) => key.length === 0)) throw etcdError('invalidArgument', 'key is not provided');
  for (const { request_range, request_put, request_delete_range, request_txn } of [...success, ...failure]) {
    if (request_range !== undefined) checkRange(request_range);
    else if (request_put !== undefined) checkPut(request_put);
    else if (request_delete_range !== undefined) checkDelete(request_delete_range);
    else if (request_txn !== undefined) checkParts(request_txn, depth + 1, total);
    else throw etcdError('invalidArgument', 'key not found');
  }
}

/**
 * An etcd operation, translated to an action of this store. A range or a nested transaction also has a plan for
 * building its response.
 */
interface Step {
  readonly action: Action;
  readonly plan: RangePlan | TxnPlan | null;
}

/** The state that is carried along while the responses to a transaction's operations are built in order. */
interface Finishing extends RangeContext {
  /**
   * Whether the header shows `revision`. Operations before the transaction's first change show the previous
   * revision.
   */
  isChanged: boolean;
  /** The ranges written so far; null if the transaction changed nothing. */
  readonly written: KeyRange[] | null;
  /** The bytes that ranges have returned so far. */
  answeredBytes: number;
}

/** Whether a transaction may change something. */
export function isWriting({ success, failure }: TxnRequest): boolean {
  return success.some(isWrite) || failure.some(isWrite);
}

function isWrite({ request_put, request_delete_range, request_txn }: RequestOp): boolean {
  if (request_put !== undefined || request_delete_range !== undefined) return true;
  return request_txn !== undefined && isWriting(request_txn);
}

/** Translates an etcd transaction to a transaction of this store, and translates the outcomes back. */
export class TxnPlan {
  readonly #store: EtcdStore;
  readonly #compare: readonly Comparison[];
  readonly #then: readonly Step[];
  readonly #else: readonly Step[];

  constructor(store: EtcdStore, { compare, success, failure }: TxnRequest) {
    this.#store = store;
    this.#compare = compare.map(comparisonOf);
    this.#then = success.map((operation) => stepOf(store, operation));
    this.#else = failure.map((operation) => stepOf(store, operation));
  }

  get transaction(): {
    readonly if: readonly Comparison[];
    readonly then: readonly Action[];
    readonly else: readonly Action[];
  } {
    return {
      if: this.#compare,
      then: this.#then.map(({ action }) => action),
      else: this.#else.map(({ action }) => action),
    };
  }

  /** Builds the response, and reads the remaining pages of its ranges. */
  async respond(
    call: CallContext,
    lists: CallLists,
    { succeeded, outcomes, revision }: Done,
  ): Promise<TxnResponse> {
    const store = this.#store;
    const written = outcomes.some(isChange) ? [] : null;
    lists.hasChanged = written !== null;
    const at = { written, store, call, lists, revision, isChanged: written === null, answeredBytes: 0 };
    try {
      return {
        header: store.header(revision),
        succeeded,
        responses: await this.#responses(succeeded, outcomes, at),
      };
    } catch (error) {
      if (written !== null) failAfterChange(error);
      throw error;
    }
  }

  async #responses(succeeded: boolean, outcomes: readonly Outcome[], at: Finishing): Promise<ResponseOp[]> {
    const responses: ResponseOp[] = [];
    for (const { action, plan } of succeeded ? this.#then : this.#else) {
      const outcome = outcomes[responses.length] as Outcome;
      if (plan instanceof TxnPlan) {
        const nested = outcome as Extract<Outcome, { did: 'choose' }>;
        const inner = await plan.#responses(nested.succeeded, nested.outcomes, at);
        responses.push({ response_txn: { header: {}, succeeded: nested.succeeded, responses: inner } });
      } else if (plan === null) responses.push(writeResponse(action, outcome, at));
      else {
        checkAnswered(at);
        const found = plan.finishSingle(at.store, outcome) ?? (await plan.finish(at, outcome));
        responses.push(rangeResponse(found, at, plan.bytesPerKey));
      }
    }
    return responses;
  }
}

function stepOf(store: EtcdStore, request: RequestOp): Step {
  const { request_range, request_put, request_delete_range, request_txn } = request;
  if (request_range !== undefined) {
    const plan = new RangePlan(store, request_range);
    return { action: plan.action, plan };
  }
  if (request_put !== undefined) return { action: putAction(request_put), plan: null };
  if (request_delete_range !== undefined) return { action: deleteAction(request_delete_range), plan: null };
  const plan = new TxnPlan(store, request_txn ?? { compare: [], success: [], failure: [] });
  return { action: { do: 'choose', first: true, ...plan.transaction }, plan };
}

/** Builds the response to a put or a deletion, and records the written range in `at`. */
function writeResponse(action: Action, outcome: Outcome, at: Finishing): ResponseOp {
  at.isChanged ||= isChange(outcome);
  const header = headerAt(at);
  if (action.do === 'put') {
    at.written?.push({ key: action.key, end: null });
    return { response_put: { header, prev_kv: putResponse(at.store, outcome).prev_kv } };
  }
  if (action.do === 'delete') at.written?.push(action.range);
  return { response_delete_range: { header, ...deleteResponse(at.store, outcome) } };
}

function rangeResponse({ kvs, more, count }: RangeResponse, at: Finishing, bytesPerKey = 0): ResponseOp {
  if (kvs instanceof LazyList) at.answeredBytes += kvs.length * (KEY_OVERHEAD_BYTES + bytesPerKey);
  else
    for (const { key, value } of kvs ?? [])
      at.answeredBytes += KEY_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  return { response_range: { header: headerAt(at), kvs, more, count } };
}

/**
 * Limits the bytes that the ranges return. Otherwise a request of 10 KB could make the node hold a thousand copies
 * of the store.
 */
function checkAnswered({ answeredBytes, store, lists }: Finishing): void {
  if (answeredBytes <= MAX_REPEATED_BYTES) return;
  const most = MAX_REPEATED_BYTES + 2 * store.machine.heldBytes;
  if (answeredBytes > most) throw lists.refusal(`the ranges return more than ${most} bytes`);
}

/** Whether an action changed any key. */
function isChange(outcome: Outcome): boolean {
  if (outcome.did === 'choose') return outcome.outcomes.some(isChange);
  return outcome.did === 'put' || (outcome.did === 'delete' && outcome.deleted > 0);
}

function headerAt({ revision, isChanged }: Finishing): { readonly revision: number } {
  return { revision: isChanged ? revision + 1 : revision };
}

const RELATIONS: readonly Relation[] = ['equal', 'greater', 'less', 'notEqual'];
/** Larger than any revision. */
const NEVER = Number.MAX_SAFE_INTEGER;

function comparisonOf(compare: Compare): Comparison {
  const range = rangeOf(compare.key, compare.range_end);
  const relation = RELATIONS[compare.result] ?? 'equal';
  switch (COMPARE_TARGETS[compare.target]) {
    case 'VALUE':
      return { range, aspect: 'value', relation, operand: compare.value ?? new Uint8Array(0) };
    case 'CREATE':
      return {
        range,
        aspect: 'createRevision',
        ...revisionAs(relation, Number(compare.create_revision ?? 0)),
      };
    case 'MOD':
      return { range, aspect: 'modRevision', ...revisionAs(relation, Number(compare.mod_revision ?? 0)) };
    case 'LEASE':
      return { range, aspect: 'lease', ...numberAs(relation, leaseNumber(compare.lease ?? 0, relation)) };
    default:
      return { range, aspect: 'version', ...numberAs(relation, Number(compare.version ?? 0)) };
  }
}

/**
 * Converts a lease id for a comparison. For "less" and "greater", a negative id stays negative, so that it sorts
 * below all leases. For equality, it is hashed to its lease number.
 */
function leaseNumber(id: Int, relation: Relation): number {
  const isOrdered = relation === 'less' || relation === 'greater';
  return isLeaseId(id) && !(isOrdered && id < 0) ? numberOfLease(id) : Number(id);
}

type Measure = Pick<Comparison, 'relation' | 'operand'>;

/**
 * The store's operands are non-negative safe integers, so other operands are mapped to an equivalent
 * comparison.
 */
function numberAs(relation: Relation, operand: number): Measure {
  if (operand >= 0 && operand <= NEVER) return { relation, operand };
  if (operand > 0) return { relation, operand: NEVER };
  // Below 0, only "greater" and "not equal" hold.
  return relation === 'greater' || relation === 'notEqual'
    ? { relation: 'notEqual', operand: NEVER }
    : { relation: 'equal', operand: NEVER };
}

/**
 * Converts a comparison with an etcd revision. A missing key has revision 0 in both numberings. All other revisions are
 * one higher in etcd's numbering, so no key has etcd revision 1.
 */
function revisionAs(relation: Relation, revision: number): Measure {
  if (revision !== 1) return numberAs(relation, revision > 1 ? revision - 1 : revision);
  if (relation === 'less') return { relation: 'equal', operand: 0 };
  return { relation, operand: relation === 'greater' ? 0 : NEVER };
}
