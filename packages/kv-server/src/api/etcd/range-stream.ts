import type { Outcome } from '@seaworthy/client/wire';

import { stream, type CallContext, type StreamMethod } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import { only } from '../shared/store-calls.ts';
import { range } from './kv.ts';
import {
  rangeRequest,
  rangeStreamResponse,
  SORT,
  type RangeRequest,
  type RangeResponse,
} from './messages.ts';
import { checkRange, isFiltered, RangePlan } from './range.ts';
import { pastLogin, type EtcdStore } from './store.ts';

/**
 * `KV.RangeStream` sends a range at one revision, with one page in each message. A page is read only when the
 * client has taken the earlier pages. The client may be slow, so the history is not pinned. A compaction can
 * therefore end the stream, as in etcd.
 */
export function rangeStream(store: EtcdStore): StreamMethod {
  return stream(rangeRequest, rangeStreamResponse, (outgoing, call) => {
    let hasBegun = false;
    let isWanted = true;
    const send = async (request: RangeRequest): Promise<void> => {
      for await (const range_response of pagesOf(store, request, call)) {
        if (!isWanted) return;
        outgoing.send({ range_response });
      }
      outgoing.end();
    };
    return {
      onMessage: (request) => {
        if (hasBegun) return;
        hasBegun = true;
        checkStreamable(request);
        // Copy the keys. They are views of a message that may have megabytes, which a slow client would keep in
        // memory.
        const kept = { ...request, key: Buffer.from(request.key), range_end: Buffer.from(request.range_end) };
        send(kept).catch((error: unknown) => outgoing.fail(error));
      },
      onEnd: () => {
        if (!hasBegun) outgoing.fail(new GrpcError('internal', 'the call has no message'));
      },
      onGone: () => (isWanted = false),
    };
  });
}

function checkStreamable(request: RangeRequest): void {
  checkRange(request);
  if (request.sort_target !== 0 || request.sort_order === SORT.descend)
    throw new GrpcError('unimplemented', 'RangeStream does not support custom sort orders');
  if (isFiltered(request))
    throw new GrpcError('unimplemented', 'RangeStream does not support revision filters');
}

/** Only the last page has the header, `more` and `count`. */
async function* pagesOf(
  store: EtcdStore,
  request: RangeRequest,
  call: CallContext,
): AsyncGenerator<RangeResponse, void, undefined> {
  if (request.count_only) return yield await range(store, request, call);
  const { action } = new RangePlan(store, request);
  const later = { ...pastLogin(call), needsLeader: false };
  let done = await store.query(only(action), request.serializable, call);
  const header = store.header(done.revision);
  const revision = action.revision || done.revision;
  for (let count = 0; ;) {
    const { items, next } = done.outcomes[0] as Extract<Outcome, { did: 'get' }>;
    const kvs = items.map(store.keyValue);
    count += items.length;
    if (next === null) return yield { header, kvs, count };
    if (action.limit > 0 && count >= action.limit) {
      const rest = { ...request, key: next, revision: revision + 1, serializable: true, count_only: true };
      const left = Number((await range(store, rest, later)).count ?? 0);
      return yield { header, kvs, more: left > 0, count: count + left };
    }
    if (kvs.length > 0) yield { kvs };
    await store.pause();
    const limit = action.limit === 0 ? 0 : action.limit - count;
    const page = { ...action, range: { key: next, end: action.range.end }, revision, limit };
    done = await store.query(only(page), true, later);
  }
}
