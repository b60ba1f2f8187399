import type { Outcome, Transaction } from '@seaworthy/client/wire';

import { unary, type CallContext, type Method } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { GrpcError } from '../grpc/status.ts';
import { only, type Done } from '../shared/store-calls.ts';
import { isAnswerTooLarge, PreviousKeys, withoutReads, withUnreadRanges } from './deferred-reads.ts';
import { etcdError, failAfterChange } from './errors.ts';
import * as messages from './messages.ts';
import { checkRange, RangePlan } from './range.ts';
import { isReversed, pastDeadline, type EtcdStore } from './store.ts';
import {
  checkDelete,
  checkPut,
  checkTxn,
  deleteAction,
  deleteResponse,
  isChange,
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
    Range: unary(messages.rangeRequest, messages.rangeResponse, (request, call) =>
      range(store, request, call),
    ),
    Put: unary(messages.putRequest, messages.putResponse, (request, call) => put(store, request, call)),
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

export async function range(
  store: EtcdStore,
  request: messages.RangeRequest,
  call: CallContext,
): Promise<messages.RangeResponse> {
  checkRange(request);
  const plan = new RangePlan(store, request);
  if (request.range_end.length > 0 && call.hold !== undefined)
    return await exclusively(call, call.hold, (whenWritable) => read(store, plan, request, whenWritable));
  return await read(store, plan, request, call);
}

/**
 * Runs the multi-tick range reads of a connection one after another: if they were interleaved, none would
 * finish until all did.
 */
async function exclusively<Result>(
  call: CallContext,
  hold: NonNullable<CallContext['hold']>,
  run: (call: CallContext) => Promise<Result>,
): Promise<Result> {
  let release: (() => void) | undefined;
  const whenWritable: CallContext['whenWritable'] = (begin) => {
    // This call already holds the connection's queue.
    if (release !== undefined) return begin(true);
    call.whenWritable((isWanted) => {
      release = hold();
      begin(isWanted);
    });
  };
  try {
    return await run({ ...call, whenWritable });
  } finally {
    release?.();
  }
}

async function read(
  store: EtcdStore,
  plan: RangePlan,
  request: messages.RangeRequest,
  call: CallContext,
): Promise<messages.RangeResponse> {
  const { outcomes, revision } = await store.query(only(plan.action), request.serializable, call);
  return {
    header: store.header(revision),
    ...(await plan.finish(store, call, outcomes[0] as Outcome, revision)),
  };
}

export async function put(
  store: EtcdStore,
  request: messages.PutRequest,
  call: CallContext,
): Promise<messages.PutResponse> {
  checkPut(request);
  const { key, value, lease, prev_kv, ignore_value, ignore_lease } = request;
  if (lease === 0 && !prev_kv && !ignore_value && !ignore_lease) {
    const { revision } = await store.execute({ op: 'put', key, value }, call);
    return { header: store.header(revision) };
  }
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
    return await deleteInPieces(store, action.range, call);
  }
}

/** Deletes a range that is too large for one transaction in batches, each at its own revision. */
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
    // A page of keys also ends by its bytes, so long keys make smaller batches.
    const page = { do: 'get', limit: PIECE_KEYS, revision: 0, reverse: false, want: 'keys' } as const;
    const found = await store
      .query(only({ ...page, range: { key, end: all.end } }), false, attemptCall)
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

/** `isAnswerLarge`: the store has refused these operations for the size of their answer already. */
export async function txn(
  store: EtcdStore,
  request: messages.TxnRequest,
  call: CallContext,
  { isAnswerLarge = false } = {},
): Promise<messages.TxnResponse> {
  checkTxn(request, store.service.limitScale);
  const mayChange = isWriting(request);
  const plan = new TxnPlan(store, request, mayChange);
  const finish = async ({ succeeded, outcomes, revision }: Done): Promise<messages.TxnResponse> => {
    const written = outcomes.some(isChange) ? [] : null;
    const at = { written, store, call, revision, isChanged: written === null, answered: { bytes: 0 } };
    const finished = plan.finish(succeeded, outcomes, at);
    return {
      header: store.header(revision),
      ...(await (written === null ? finished : finished.catch(failAfterChange))),
    };
  };
  const run = async (
    transaction: Transaction,
    respond: (done: Done) => Promise<messages.TxnResponse>,
  ): Promise<messages.TxnResponse> => {
    // Pin the history first: the transaction may delete more than the history retains, and must still return
    // what it read before.
    if (mayChange)
      return await store.history.during(async () => await respond(await store.transact(transaction, call)));
    const done = await store.query(transaction, isSerializable(request), call);
    return await store.history.during(() => respond(done));
  };
  const runWithoutReads = (): Promise<messages.TxnResponse> =>
    run(withoutReads(plan.transaction), async (done) => {
      const outcomes = withUnreadRanges(plan.transaction, done.succeeded, done.outcomes);
      return await new PreviousKeys(store, call, done.revision).addTo(
        await finish({ ...done, outcomes }),
        request,
      );
    });
  if (isAnswerLarge) return await runWithoutReads();
  let hasRun = false;
  try {
    return await run(plan.transaction, (done) => {
      hasRun = true;
      return finish(done);
    });
  } catch (error) {
    // A page that is read after the transaction may be refused too, which must not repeat its writes.
    if (hasRun || !isAnswerTooLarge(error)) throw error;
  }
  return await runWithoutReads();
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
