import type { Outcome } from '@seaworthy/client/wire';

import { unary, type CallContext, type Method } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { GrpcError } from '../grpc/status.ts';
import { only, type Done } from '../shared/store-calls.ts';
import { etcdError } from './errors.ts';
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

/** What one piece of a deletion may have that is larger than a transaction may be. */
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

/** Answers of one client that take many turns follow each other: side by side, none would be done before all are. */
async function exclusively<Result>(
  call: CallContext,
  hold: NonNullable<CallContext['hold']>,
  run: (call: CallContext) => Promise<Result>,
): Promise<Result> {
  let release: (() => void) | undefined;
  const whenWritable: CallContext['whenWritable'] = (begin) => {
    // It has its turn already.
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
    const { outcomes, revision } = await store.transact(only(action), call);
    return { header: store.header(revision), ...deleteResponse(store, outcomes[0]) };
  } catch (error) {
    const isTooLarge = error instanceof GrpcError && error.reason === 'transaction_too_large';
    if (!isTooLarge || request.prev_kv) throw error;
    return await deleteInPieces(store, action.range, call);
  }
}

/** More keys than a transaction may change go one piece after the other, each at its own revision. */
async function deleteInPieces(
  store: EtcdStore,
  all: ReturnType<typeof deleteAction>['range'],
  call: CallContext,
): Promise<messages.DeleteResponse> {
  let deleted = 0;
  let attemptCall = call;
  for (let { key } = all; ;) {
    const page = { do: 'get', limit: PIECE_KEYS, revision: 0, reverse: false, want: 'count' } as const;
    const found = await store.query(only({ ...page, range: { key, end: all.end } }), false, attemptCall);
    const { next } = found.outcomes[0] as Extract<Outcome, { did: 'get' }>;
    const piece = { key, end: next ?? all.end };
    const { outcomes, revision } = await store.transact(
      only({ do: 'delete', range: piece, previous: false }),
      attemptCall,
    );
    // The client must not be left with half of a range.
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
  checkTxn(request);
  const mayChange = isWriting(request);
  const plan = new TxnPlan(store, request, mayChange);
  const finish = async ({ succeeded, outcomes, revision }: Done): Promise<messages.TxnResponse> => {
    const written = outcomes.some(isChange) ? [] : null;
    const at = { written, store, call, revision, isChanged: written === null, answered: { bytes: 0 } };
    return { header: store.header(revision), ...(await plan.finish(succeeded, outcomes, at)) };
  };
  if (mayChange)
    // It may delete more than the history holds, and still has to tell what it read before.
    return await store.history.during(async () => await finish(await store.transact(plan.transaction, call)));
  const done = await store.query(plan.transaction, isSerializable(request), call);
  return await store.history.during(() => finish(done));
}

/** One that only reads what may be old does not need to be newer itself. */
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
