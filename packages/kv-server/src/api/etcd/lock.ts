import { owned } from '@seaworthy/core/internal';

import { stream, unary, type Method } from '../grpc/method.ts';
import type { CallContext } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import { prefixEnd, prefixOf, acquireLock, reserveName } from './acquire-lock.ts';
import { deleteRange, range, txn } from './kv.ts';
import * as messages from './messages.ts';
import { pastLogin, type EtcdStore } from './store.ts';
import { WatchStream } from './watch.ts';

const NOTHING = new Uint8Array(0);
const LOST = new GrpcError('unavailable', 'election: changes were missed; observe again');

/** The methods of `v3lockpb.Lock`. */
export function lockMethods(store: EtcdStore): Readonly<Record<string, Method>> {
  return {
    Lock: unary(
      messages.lockRequest,
      messages.lockResponse,
      async ({ name, lease }, call, onGone) => {
        const { key } = await acquireLock(store, { name, lease, value: NOTHING }, call, onGone);
        return { header: store.header(), key };
      },
      true,
    ),
    Unlock: unary(messages.unlockRequest, messages.onlyHeader, async ({ key }, call) => {
      const { header } = await deleteRange(store, { key, range_end: NOTHING, prev_kv: false }, call);
      return { header };
    }),
  };
}

/** The methods of `v3electionpb.Election`. */
export function electionMethods(store: EtcdStore): Readonly<Record<string, Method>> {
  return {
    Campaign: unary(
      messages.campaignRequest,
      messages.campaignResponse,
      async ({ name, lease: wanted, value }, call, onGone) => {
        const { key, revision, lease } = await acquireLock(
          store,
          { name, lease: wanted, value },
          call,
          onGone,
        );
        return { header: store.header(), leader: { name, key, rev: revision, lease } };
      },
      true,
    ),
    Proclaim: unary(messages.proclaimRequest, messages.onlyHeader, async ({ leader, value }, call) => {
      const isLeader = await asLeader(store, leader, value, call);
      if (!isLeader) throw new GrpcError('unknown', 'election: not leader');
      return { header: store.header() };
    }),
    Leader: unary(messages.leaderRequest, messages.leaderResponse, async ({ name }, call) => {
      const release = reserveName(store, name);
      const kv = await leaderOf(store, name, call).finally(release);
      if (kv === undefined) throw new GrpcError('unknown', 'election: no leader');
      return { header: store.header(), kv };
    }),
    Observe: stream(messages.leaderRequest, messages.leaderResponse, (outgoing, call) => {
      let changes: WatchStream | null = null;
      let release = (): void => undefined;
      let last = 0;
      let observer = call;
      const sendLeader = async (name: Uint8Array): Promise<void> => {
        const kv = await leaderOf(store, name, observer);
        if (observer === call) observer = pastLogin(call);
        if (kv === undefined || kv.mod_revision === last) return;
        last = Number(kv.mod_revision);
        outgoing.send({ header: store.header(), kv });
      };
      return {
        onMessage: (request) => {
          if (changes !== null) throw new GrpcError('invalidArgument', 'Observe takes one request');
          release = reserveName(store, request.name);
          const name = owned(request.name);
          const refresh = (): void => void sendLeader(name).catch((error: unknown) => outgoing.fail(error));
          // Any change under the prefix may have changed the leader.
          const onChange = {
            // If the watch is cancelled, fail the stream, or the client would wait for ever.
            send: ({ canceled }: messages.WatchResponse) =>
              canceled === true
                ? void sendLeader(name).then(
                    () => outgoing.fail(LOST),
                    (error: unknown) => outgoing.fail(error),
                  )
                : refresh(),
            sendShared: refresh,
            end: () => outgoing.end(),
            fail: outgoing.fail.bind(outgoing),
          };
          changes = new WatchStream(store, onChange, { ...call, isIntercepted: true });
          const prefix = prefixOf(name);
          const { watchRequest } = messages;
          const create_request = { key: prefix, range_end: prefixEnd(prefix) };
          changes.onMessage(watchRequest.complete({ create_request }));
        },
        onEnd: () => undefined,
        onGone: () => {
          changes?.onGone();
          release();
        },
      };
    }),
    Resign: unary(messages.resignRequest, messages.onlyHeader, async ({ leader }, call) => {
      await asLeader(store, leader, null, call);
      return { header: store.header() };
    }),
  };
}

async function leaderOf(
  store: EtcdStore,
  name: Uint8Array,
  call: CallContext,
): Promise<messages.KeyValue | undefined> {
  const prefix = prefixOf(name);
  const request = messages.rangeRequest.complete({
    key: prefix,
    range_end: prefixEnd(prefix),
    limit: 1,
    sort_order: messages.SORT.ascend,
    sort_target: messages.TARGETS.indexOf('CREATE'),
  });
  const { kvs } = await range(store, request, call);
  return kvs?.at(0);
}

/** Updates the leader's value, or resigns if `value` is null. Returns whether the caller was still the leader. */
async function asLeader(
  store: EtcdStore,
  leader: messages.LeaderKey | undefined,
  value: Uint8Array | null,
  call: CallContext,
): Promise<boolean> {
  if (leader === undefined) throw new GrpcError('unknown', '"leader" field must be provided');
  const { key, rev, lease } = leader;
  const change = value === null ? { request_delete_range: { key } } : { request_put: { key, value, lease } };
  const request = messages.txnRequest.complete({
    compare: [{ key, target: messages.COMPARE_TARGETS.indexOf('CREATE'), create_revision: rev }],
    success: [change],
  });
  const { succeeded } = await txn(store, request, call);
  return succeeded === true;
}
