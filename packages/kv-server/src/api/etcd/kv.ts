import {
  encodeTransaction,
  type Answer,
  type Outcome,
  type Request,
  type Transaction,
} from '@seaworthy/client/wire';

import { alwaysWritable } from '../../admission/semaphore.ts';
import { SERVING_LEVEL } from '../../machine/entries/level.ts';
import { isLong } from '../grpc/long-message.ts';
import {
  pastDeadline,
  unary,
  unaryWithResponder,
  type CallContext,
  type Method,
  type Responder,
} from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { GrpcError } from '../grpc/status.ts';
import { doneOf, only, type Done } from '../shared/store-calls.ts';
import { leaseIn } from '../../machine/read-key.ts';
import { CallLists } from './call-lists.ts';
import { decideOnce, needsDecision, requestFor } from './decide-once.ts';
import { isAnswerTooLarge, PreviousKeys, withoutReads, withUnreadRanges } from './deferred-reads.ts';
import { etcdError, failAfterChange } from './errors.ts';
import * as messages from './messages.ts';
import { checkRange, isPlainGet, RangePlan } from './range.ts';
import { isReversed, type EtcdStore } from './store.ts';
import {
  checkDelete,
  checkPut,
  checkTxn,
  deleteAction,
  deleteResponse,
  isWriting,
  putAction,
  putResponse,
  TxnPlan,
} from './txn.ts';
import { nearestWhole } from './whole-number.ts';

/** Keys deleted in one batch, when a range is too large for one transaction. */
const PIECE_KEYS = 2_000;

/** The methods of `etcdserverpb.KV`. */
export function kvMethods(store: EtcdStore): Readonly<Record<string, Method>> {
  return {
    Range: unaryWithResponder(messages.rangeRequest, messages.rangeResponse, (request, call, responder) =>
      startRange(store, request, call, responder),
    ),
    Put: unaryWithResponder(messages.putRequest, messages.putResponse, (request, call, responder) =>
      startPut(store, request, call, responder),
    ),
    DeleteRange: unary(messages.deleteRequest, messages.deleteResponse, (request, call) =>
      deleteRange(store, request, call),
    ),
    Txn: unary(messages.txnRequest, messages.txnResponse, (request, call) => txn(store, request, call)),
    Compact: unary(messages.compactionRequest, messages.onlyHeader, async ({ revision }, call) => {
      await compact(store, revision, call);
      return { header: store.header() };
    }),
  };
}

function forward<Response>(promise: Promise<Response>, responder: Responder<Response>): void {
  promise.then(
    (response) => responder.respond(response),
    (error: unknown) => responder.fail(error),
  );
}

/** Converts the store's answer, and passes the result or the conversion's error to another responder. */
class Converter<Response> implements Responder<Answer> {
  readonly #responder: Responder<Response>;
  readonly #convert: (answer: Answer) => Response;

  constructor(responder: Responder<Response>, convert: (answer: Answer) => Response) {
    this.#responder = responder;
    this.#convert = convert;
  }

  respond(answer: Answer): void {
    try {
      this.#responder.respond(this.#convert(answer));
    } catch (error) {
      this.fail(error);
    }
  }

  fail(error: unknown): void {
    this.#responder.fail(error);
  }
}

/**
 * Starts a Range call. The current value of a single key is read with a `get`, which saves encoding and decoding a
 * transaction.
 */
function startRange(
  store: EtcdStore,
  request: messages.RangeRequest,
  call: CallContext,
  responder: Responder<messages.RangeResponse>,
): void {
  checkRange(request);
  // A server below the serving level may be empty and waiting to be added. It would answer a `get` from its empty
  // store, whereas a query waits.
  if (!isPlainGet(request) || store.machine.level < SERVING_LEVEL)
    return forward(range(store, request, call), responder);
  const { key, serializable } = request;
  store.start(
    { op: 'get', key, serializable },
    call,
    new Converter(responder, (answer) => responseToGet(store, key, answer)),
  );
}

function responseToGet(store: EtcdStore, key: Uint8Array, answer: Answer): messages.RangeResponse {
  const header = store.header(answer.revision);
  if (answer.current === null) return { header, kvs: [], more: false, count: 0 };
  const { value, createRevision, modRevision, version } = answer.current;
  const item = { key, value, createRevision, modRevision, version, lease: leaseIn(answer) };
  return { header, kvs: [store.keyValue(item)], more: false, count: 1 };
}

export async function range(
  store: EtcdStore,
  request: messages.RangeRequest,
  call: CallContext,
): Promise<messages.RangeResponse> {
  checkRange(request);
  const plan = new RangePlan(store, request);
  const query = only(plan.action);
  if (needsDecision(store, call))
    return await decideOnce(
      store,
      call,
      () => requestFor(query, request.serializable),
      (allowed) => range(store, request, allowed),
    );
  const lists = new CallLists(store, call, true);
  return await lists.build(async (isRepeated) => {
    const read = (): Promise<Answer> =>
      store.execute(
        { op: 'query', body: encodeTransaction(query), serializable: request.serializable },
        call,
      );
    const { revision, outcomes } = await firstPages(store, query, call, isRepeated ? null : read);
    const context = { store, call, lists, revision, written: null };
    return { header: store.header(revision), ...(await plan.finish(context, outcomes[0] as Outcome)) };
  });
}

/** A transaction's result. If `isUnread` is set, its outcomes have no keys, which must be read from the history. */
interface FirstPages extends Done {
  readonly isUnread: boolean;
}

/** Decodes an answer. The keys of a long answer are dropped at once, because they take many times its size. */
function pagesOf(transaction: Transaction, answer: Answer): FirstPages {
  const done = doneOf(answer);
  return isLong(done.outcomes) ? unreadPages(transaction, done) : { ...done, isUnread: false };
}

function unreadPages(transaction: Transaction, { succeeded, revision, outcomes }: Done): FirstPages {
  return {
    succeeded,
    revision,
    outcomes: withUnreadRanges(transaction, succeeded, outcomes),
    isUnread: true,
  };
}

/**
 * Runs a query with `read`, which is null if an earlier attempt has done so. A query whose first page is long, or whose
 * answer is too large for one page, then waits for its turn among the lists of its connection. A waiting list must keep
 * nothing in memory, so it is read again after the wait.
 */
async function firstPages(
  store: EtcdStore,
  query: Transaction,
  call: CallContext,
  read: (() => Promise<Answer>) | null,
): Promise<FirstPages> {
  // A repeated call has the node's turn, so it must not wait for its own client.
  if (read === null)
    return unreadPages(query, await readAgain(store, query, { ...call, whenWritable: alwaysWritable }));
  const pages = await read().then((answer) => pagesOf(query, answer), nullIfTooLarge);
  const waiting = pages?.isUnread === false ? null : (call.gate?.beginList() ?? null);
  if (waiting === null && pages !== null) return pages;
  await waiting;
  return unreadPages(query, await readAgain(store, query, call));
}

/**
 * Repeats a query without its reads, on this node's own state. The answer is still linearizable, because the first
 * attempt confirmed that the state was current and a node's state never goes back. If queued lists asked the leader
 * again, each would wait for a round trip in turn.
 */
function readAgain(store: EtcdStore, query: Transaction, call: CallContext): Promise<Done> {
  return store.query(withoutReads(query), true, { ...call, needsLeader: false });
}

function startPut(
  store: EtcdStore,
  request: messages.PutRequest,
  call: CallContext,
  responder: Responder<messages.PutResponse>,
): void {
  checkPut(request);
  const { key, value, lease, prev_kv, ignore_value, ignore_lease } = request;
  if (lease !== 0 || prev_kv || ignore_value || ignore_lease)
    return forward(putWithOptions(store, request, call), responder);
  store.start(
    { op: 'put', key, value },
    call,
    new Converter(responder, ({ revision }) => ({ header: store.header(revision) })),
  );
}

async function putWithOptions(
  store: EtcdStore,
  request: messages.PutRequest,
  call: CallContext,
): Promise<messages.PutResponse> {
  const { outcomes, revision } = await store.transact(only(putAction(request)), call);
  return { header: store.header(revision), ...putResponse(store, outcomes[0]) };
}

export async function deleteRange(
  store: EtcdStore,
  request: messages.DeleteRequest,
  call: CallContext,
): Promise<messages.DeleteResponse> {
  checkDelete(request);
  const action = deleteAction(request);
  if (isReversed(action.range)) return { header: store.header() };
  if (needsDecision(store, call))
    return await decideOnce(
      store,
      call,
      () => requestFor(only(action)),
      (allowed) => deleteRange(store, request, allowed),
    );
  const divisible = { ...call, isDivisible: true };
  if (request.prev_kv) {
    const none = { request_range: undefined, request_put: undefined, request_txn: undefined };
    const success = [{ ...none, request_delete_range: request }];
    const { header, responses } = await txn(store, { compare: [], success, failure: [] }, divisible);
    return { ...responses?.[0]?.response_delete_range, ...(header === undefined ? {} : { header }) };
  }
  try {
    const { outcomes, revision } = await store.transact(only(action), divisible);
    return { header: store.header(revision), ...deleteResponse(store, outcomes[0]) };
  } catch (error) {
    if (!(error instanceof GrpcError) || error.reason !== 'transaction_too_large') throw error;
    store.splitDeletions++;
    return await deleteInPieces(store, action.range, call).finally(() => store.splitDeletions--);
  }
}

/** Deletes a range that is too large for one transaction. The range is deleted in batches, each at its own revision. */
async function deleteInPieces(
  store: EtcdStore,
  all: ReturnType<typeof deleteAction>['range'],
  call: CallContext,
): Promise<messages.DeleteResponse> {
  let deleted = 0;
  let attemptCall = call;
  const fail = (error: unknown): never => {
    if (deleted > 0) failAfterChange(error);
    throw error;
  };
  for (let { key } = all; ;) {
    // A page is also limited in bytes, so long keys make smaller batches.
    const page = { do: 'get', limit: PIECE_KEYS, revision: 0, reverse: false, want: 'keys' } as const;
    // The page only serves to find the end of the batch, so only the first page needs a linearizable read.
    const found = await store
      .query(only({ ...page, range: { key, end: all.end } }), key !== all.key, attemptCall)
      .catch(fail);
    const { next } = found.outcomes[0] as Extract<Outcome, { did: 'get' }>;
    const piece = { key, end: next ?? all.end };
    const { outcomes, revision } = await store
      .transact(only({ do: 'delete', range: piece, previous: false }), attemptCall)
      .catch(fail);
    // After the first batch, ignore the deadline, so that the range is not left half deleted.
    attemptCall = pastDeadline(call);
    deleted += (outcomes[0] as Extract<Outcome, { did: 'delete' }>).deleted;
    if (next === null) return { header: store.header(revision), deleted };
    call.onProgress?.();
    key = next;
  }
}

export async function txn(
  store: EtcdStore,
  request: messages.TxnRequest,
  call: CallContext,
): Promise<messages.TxnResponse> {
  checkTxn(request, store.service.limitScale);
  if (needsDecision(store, call)) {
    const describe = (): Request =>
      requestFor(new TxnPlan(store, request).transaction, isSerializable(request));
    return await decideOnce(store, call, describe, (allowed) => txn(store, request, allowed));
  }
  const mayChange = isWriting(request);
  const plan = new TxnPlan(store, request);
  const { transaction: planned } = plan;
  const waiting = mayChange ? store.expectAnswer(planned, call) : null;
  if (waiting !== null) await waiting;
  const run = (transaction: Transaction): Promise<Answer> => {
    const body = encodeTransaction(transaction);
    return store.execute(
      mayChange ? { op: 'txn', body } : { op: 'query', body, serializable: isSerializable(request) },
      call,
    );
  };
  const write = async (): Promise<FirstPages> =>
    (await run(planned).then((answer) => pagesOf(planned, answer), nullIfTooLarge)) ??
    unreadPages(planned, doneOf(await run(withoutReads(planned))));
  const lists = new CallLists(store, call, !mayChange);
  return await lists.build(async (isRepeated) => {
    // Pin the history first. The transaction may delete more than the history retains, and it must still return the
    // keys that it read before the deletion.
    let pin = mayChange ? store.history.pin() : null;
    try {
      const pages = await (mayChange
        ? write()
        : firstPages(store, planned, call, isRepeated ? null : () => run(planned)));
      pin ??= store.history.pin();
      const response = await plan.respond(call, lists, pages);
      if (!pages.isUnread) return response;
      const context = { store, call, lists, revision: pages.revision, written: null };
      return await new PreviousKeys(context).addTo(response, request);
    } finally {
      if (pin !== null) store.history.unpin(pin);
    }
  });
}

function nullIfTooLarge(error: unknown): null {
  if (isAnswerTooLarge(error)) return null;
  throw error;
}

/** A transaction is serializable if all its operations are serializable ranges. */
function isSerializable({ success, failure }: messages.TxnRequest): boolean {
  const operations = [...success, ...failure];
  return (
    operations.length > 0 && operations.every(({ request_range }) => request_range?.serializable === true)
  );
}

async function compact(store: EtcdStore, revision: Int, call: CallContext): Promise<void> {
  const wanted = nearestWhole(revision) - 1;
  if (wanted < 1) throw etcdError('outOfRange', 'mvcc: required revision has been compacted');
  await store.transact(only({ do: 'compact', revision: wanted }), call);
}
