import type { Action, Outcome, Request } from '@seaworthy/client/wire';

import { stream, type CallContext, type StreamMethod } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import { only } from '../shared/store-calls.ts';
import { decideOnce, requestFor } from './decide-once.ts';
import { range } from './kv.ts';
import {
  rangeRequest,
  rangeStreamResponse,
  SORT,
  type Header,
  type RangeRequest,
  type RangeResponse,
} from './messages.ts';
import { isFiltered } from './range-order.ts';
import { checkRange, RangePlan } from './range.ts';
import { pastLogin, type EtcdStore } from './store.ts';
import { nearestWhole } from './whole-number.ts';

const NOTHING = new Uint8Array(0);

/**
 * `KV.RangeStream` sends a range at one revision, with one page in each message. A page is read only when the
 * client has taken the earlier pages. The client may be slow, so the history is not pinned. A compaction can
 * therefore end the stream, as in etcd.
 */
export function rangeStream(store: EtcdStore): StreamMethod {
  return stream(rangeRequest, rangeStreamResponse, (outgoing, call) => {
    let hasBegun = false;
    let isWanted = true;
    const send = (range_response: RangeResponse): boolean => {
      if (isWanted) outgoing.send({ range_response });
      return isWanted;
    };
    return {
      onMessage: (request) => {
        if (hasBegun) return;
        hasBegun = true;
        checkStreamable(request);
        // Copy the keys. They are views of a message that may have megabytes, which a slow client would keep in
        // memory.
        const kept = { ...request, key: Buffer.from(request.key), range_end: Buffer.from(request.range_end) };
        const describe = (): Request =>
          requestFor(only(new RangePlan(store, kept).action), kept.serializable);
        decideOnce(store, call, describe, (allowed) => sendPages(store, kept, allowed, send)).then(
          () => outgoing.end(),
          (error: unknown) => outgoing.fail(error),
        );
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
  const { sort_order, sort_target } = request;
  if (sort_order !== SORT.none && (sort_target !== 0 || sort_order !== SORT.ascend))
    throw new GrpcError('unimplemented', 'RangeStream does not support custom sort orders');
  if (isFiltered(request))
    throw new GrpcError('unimplemented', 'RangeStream does not support revision filters');
}

/**
 * Only the last page has the header, `more` and `count`. As in etcd, a sort target without an order sorts each page by
 * itself. `send` returns whether more pages are wanted.
 */
async function sendPages(
  store: EtcdStore,
  request: RangeRequest,
  call: CallContext,
  send: (page: RangeResponse) => boolean,
): Promise<Pick<RangeResponse, 'header'>> {
  if (request.count_only) {
    const counted = await range(store, request, call);
    send(counted);
    return counted;
  }
  const plan = new RangePlan(store, request);
  const { action } = plan;
  // With a sort target, the plan reads one key beyond the limit.
  const wanted = nearestWhole(request.limit) || Infinity;
  const later = { ...pastLogin(call), needsLeader: false };
  let header: Header | undefined;
  let { revision } = action;
  let count = 0;
  // Each page has a function call of its own, so that its decoded keys are gone while the next page waits for the
  // client. The result is the key at which the range continues, or null.
  const sendPage = async (page: Action): Promise<Uint8Array | null> => {
    const isFirst = header === undefined;
    const done = await store.query(only(page), !isFirst || request.serializable, isFirst ? call : later);
    header ??= store.header(done.revision);
    revision ||= done.revision;
    const { items, next } = done.outcomes[0] as Extract<Outcome, { did: 'get' }>;
    const kvs = plan
      .arranged(items)
      .slice(0, wanted - count)
      .map((item) => store.keyValue(request.keys_only ? { ...item, value: NOTHING } : item));
    count += items.length;
    if (next !== null && (action.limit === 0 || count < action.limit))
      return kvs.length === 0 || send({ kvs }) ? Buffer.from(next) : null;
    const rest = { ...request, revision: revision + 1, serializable: true, count_only: true };
    const left = next === null ? 0 : Number((await range(store, { ...rest, key: next }, later)).count ?? 0);
    send({ header, kvs, more: count + left > wanted, count: count + left });
    return null;
  };
  for (let key = await sendPage(action); key !== null;) {
    await store.pause();
    const limit = action.limit === 0 ? 0 : action.limit - count;
    key = await sendPage({ ...action, range: { key, end: action.range.end }, revision, limit });
  }
  return { header: header as Header };
}
