import type { Outcome } from '@seaworthy/client/wire';

import { unary, type Caller, type Method } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { GrpcError } from '../grpc/status.ts';
import { etcdError } from './errors.ts';
import * as messages from './messages.ts';
import { checkRange, RangePlan } from './range.ts';
import { isReversed, only, pastDeadline, type Done, type EtcdStore } from './store.ts';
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
    Range: unary(messages.rangeRequest, messages.rangeResponse, (request, caller) =>
      range(store, request, caller),
    ),
    Put: unary(messages.putRequest, messages.putResponse, (request, caller) => put(store, request, caller)),
    DeleteRange: unary(messages.deleteRequest, messages.deleteResponse, (request, caller) =>
      deleteRange(store, request, caller),
    ),
    Txn: unary(messages.txnRequest, messages.txnResponse, (request, caller) => txn(store, request, caller)),
    Compact: unary(messages.compactionRequest, messages.onlyHeader, async ({ revision }, caller) => {
      await compact(store, revision, caller);
      return { header: store.header() };
    }),
  };
}

export async function range(
  store: EtcdStore,
  request: messages.RangeRequest,
  caller: Caller,
): Promise<messages.RangeResponse> {
  checkRange(request);
  const plan = new RangePlan(store, request);
  if (request.range_end.length > 0 && caller.hold !== undefined)
    return await wholly(caller, caller.hold, (inTurn) => read(store, plan, request, inTurn));
  return await read(store, plan, request, caller);
}

/** Answers of one client that take many turns follow each other: side by side, none would be done before all are. */
async function wholly<Result>(
  caller: Caller,
  hold: NonNullable<Caller['hold']>,
  run: (caller: Caller) => Promise<Result>,
): Promise<Result> {
  let release: (() => void) | undefined;
  const inTurn: Caller['inTurn'] = (begin) => {
    // It has its turn already.
    if (release !== undefined) return begin(true);
    caller.inTurn((isWanted) => {
      release = hold();
      begin(isWanted);
    });
  };
  try {
    return await run({ ...caller, inTurn });
  } finally {
    release?.();
  }
}

async function read(
  store: EtcdStore,
  plan: RangePlan,
  request: messages.RangeRequest,
  caller: Caller,
): Promise<messages.RangeResponse> {
  const { outcomes, revision } = await store.query(only(plan.action), request.serializable, caller);
  return {
    header: store.header(revision),
    ...(await plan.finish(store, caller, outcomes[0] as Outcome, revision)),
  };
}

export async function put(
  store: EtcdStore,
  request: messages.PutRequest,
  caller: Caller,
): Promise<messages.PutResponse> {
  checkPut(request);
  const { key, value, lease, prev_kv, ignore_value, ignore_lease } = request;
  if (lease === 0 && !prev_kv && !ignore_value && !ignore_lease) {
    const { revision } = await store.ask({ op: 'put', key, value }, caller);
    return { header: store.header(revision) };
  }
  const { outcomes, revision } = await store.transact(only(putAction(request)), caller);
  return { header: store.header(revision), ...putResponse(store, outcomes[0]) };
}

export async function deleteRange(
  store: EtcdStore,
  request: messages.DeleteRequest,
  caller: Caller,
): Promise<messages.DeleteResponse> {
  checkDelete(request);
  const action = deleteAction(request);
  if (isReversed(action.range)) return { header: store.header() };
  try {
    const { outcomes, revision } = await store.transact(only(action), caller);
    return { header: store.header(revision), ...deleteResponse(store, outcomes[0]) };
  } catch (error) {
    const isTooLarge = error instanceof GrpcError && error.reason === 'transaction_too_large';
    if (!isTooLarge || request.prev_kv) throw error;
    return await deleteInPieces(store, action.range, caller);
  }
}

/** More keys than a transaction may change go one piece after the other, each at its own revision. */
async function deleteInPieces(
  store: EtcdStore,
  all: ReturnType<typeof deleteAction>['range'],
  caller: Caller,
): Promise<messages.DeleteResponse> {
  let deleted = 0;
  let asking = caller;
  for (let { key } = all; ;) {
    const page = { do: 'get', limit: PIECE_KEYS, revision: 0, reverse: false, want: 'count' } as const;
    const found = await store.query(only({ ...page, range: { key, end: all.end } }), false, asking);
    const { next } = found.outcomes[0] as Extract<Outcome, { did: 'get' }>;
    const piece = { key, end: next ?? all.end };
    const { outcomes, revision } = await store.transact(
      only({ do: 'delete', range: piece, previous: false }),
      asking,
    );
    // The client must not be left with half of a range.
    asking = pastDeadline(caller);
    deleted += (outcomes[0] as Extract<Outcome, { did: 'delete' }>).deleted;
    if (next === null) return { header: store.header(revision), deleted };
    caller.onProgress?.();
    key = next;
  }
}

export async function txn(
  store: EtcdStore,
  request: messages.TxnRequest,
  caller: Caller,
): Promise<messages.TxnResponse> {
  checkTxn(request);
  const mayChange = isWriting(request);
  const plan = new TxnPlan(store, request, mayChange);
  const finish = async ({ succeeded, outcomes, revision }: Done): Promise<messages.TxnResponse> => {
    const written = outcomes.some(isChange) ? [] : null;
    const at = { written, store, caller, revision, isChanged: written === null, answered: { bytes: 0 } };
    return { header: store.header(revision), ...(await plan.finish(succeeded, outcomes, at)) };
  };
  if (mayChange)
    // It may delete more than the history holds, and still has to tell what it read before.
    return await store.history.during(
      async () => await finish(await store.transact(plan.transaction, caller)),
    );
  const done = await store.query(plan.transaction, isSerializable(request), caller);
  return await store.history.during(() => finish(done));
}

/** One that only reads what may be old does not need to be newer itself. */
function isSerializable({ success, failure }: messages.TxnRequest): boolean {
  const operations = [...success, ...failure];
  return (
    operations.length > 0 && operations.every(({ request_range }) => request_range?.serializable === true)
  );
}

async function compact(store: EtcdStore, revision: Int, caller: Caller): Promise<void> {
  const wanted = nearestWhole(revision) - 1;
  if (wanted < 1) throw etcdError('outOfRange', 'mvcc: required revision has been compacted');
  await store.transact(only({ do: 'compact', revision: wanted }), caller);
}
