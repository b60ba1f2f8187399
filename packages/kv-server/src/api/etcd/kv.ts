import { encodeTransaction, type Answer, type Outcome, type Transaction } from '@seaworthy/client/wire';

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
import { isAnswerTooLarge, PreviousKeys, withoutReads, withUnreadRanges } from './deferred-reads.ts';
import { etcdError, failAfterChange } from './errors.ts';
import * as messages from './messages.ts';
import { unread } from './range-scan.ts';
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
  const whole = await store.query(query, request.serializable, call).then((done) => nullIfQueued(done, call));
  const { revision } = whole ?? (await readAgain(store, query, call));
  return {
    header: store.header(revision),
    ...(await plan.finish(store, call, whole?.outcomes[0] ?? unread(plan.action), revision)),
  };
}

/**
 * Makes a list wait for its turn among the lists of its connection. A list is a query whose first page is long, or
 * whose answer is too large for one page. A waiting list must keep nothing in memory. So if the list has to wait, the
 * result is null and the caller must read again.
 */
function nullIfQueued(done: Done | null, { gate }: CallContext): Done | null | Promise<null> {
  if (gate === undefined || (done !== null && !isLong(done.outcomes))) return done;
  return gate.beginList()?.then(() => null) ?? done;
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
  try {
    const { outcomes, revision } = await store.transact(only(action), { ...call, isDivisible: true });
    return { header: store.header(revision), ...deleteResponse(store, outcomes[0]) };
  } catch (error) {
    if (isAnswerTooLarge(error)) {
      const success = [
        {
          request_delete_range: request,
          request_range: undefined,
          request_put: undefined,
          request_txn: undefined,
        },
      ];
      const { header, responses } = await txn(store, { compare: [], success, failure: [] }, call, {
        isAnswerLarge: true,
      });
      return { ...responses?.[0]?.response_delete_range, ...(header === undefined ? {} : { header }) };
    }
    const isTooLarge = error instanceof GrpcError && error.reason === 'transaction_too_large';
    if (!isTooLarge || request.prev_kv) throw error;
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

/** Set `isAnswerLarge` if the store has already refused these operations because their answer is too large. */
export async function txn(
  store: EtcdStore,
  request: messages.TxnRequest,
  call: CallContext,
  { isAnswerLarge = false } = {},
): Promise<messages.TxnResponse> {
  checkTxn(request, store.service.limitScale);
  const mayChange = isWriting(request);
  const plan = new TxnPlan(store, request);
  const { transaction: planned } = plan;
  const waiting = mayChange ? store.expectAnswer(planned, call) : null;
  if (waiting !== null) await waiting;
  // Pin the history first. The transaction may delete more than the history retains, and it must still return the keys
  // that it read before the deletion.
  let pin = mayChange ? store.history.pin() : null;
  const run = (transaction: Transaction): Promise<Answer> => {
    const body = encodeTransaction(transaction);
    return store.execute(
      mayChange ? { op: 'txn', body } : { op: 'query', body, serializable: isSerializable(request) },
      call,
    );
  };
  try {
    const inTurn = (done: Done | null): Done | null | Promise<null> =>
      mayChange ? done : nullIfQueued(done, call);
    const whole = isAnswerLarge
      ? null
      : await run(planned).then(
          (answer) => inTurn(doneOf(answer)),
          (error: unknown) => inTurn(nullIfTooLarge(error)),
        );
    const again = (): Promise<Done> =>
      mayChange ? run(withoutReads(planned)).then(doneOf) : readAgain(store, planned, call);
    const done: Done = whole ?? (await again());
    const { succeeded, revision, outcomes } = done;
    pin ??= store.history.pin();
    if (whole !== null) return await plan.respond(call, { succeeded, revision, outcomes });
    const ranges = withUnreadRanges(planned, succeeded, outcomes);
    const response = await plan.respond(call, { succeeded, revision, outcomes: ranges });
    return await new PreviousKeys(store, call, revision).addTo(response, request);
  } finally {
    if (pin !== null) store.history.unpin(pin);
  }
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
