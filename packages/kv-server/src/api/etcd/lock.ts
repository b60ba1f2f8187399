import { unary, type CallContext, type Method } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import { acquireLock, changeEntry, reserveName } from './acquire-lock.ts';
import { leaderOf, observe } from './election-leader.ts';
import { deleteRange } from './kv.ts';
import * as messages from './messages.ts';
import type { EtcdStore } from './store.ts';

const NOTHING = new Uint8Array(0);

/** The methods of `v3lockpb.Lock`. */
export function lockMethods(store: EtcdStore): Readonly<Record<string, Method>> {
  return {
    Lock: unary(
      messages.lockRequest,
      messages.lockResponse,
      async ({ name, lease }, call, onGone) => {
        const { header, key } = await acquireLock(store, { name, lease, value: null }, call, onGone);
        return { header, key };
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
        const { header, key, revision, lease } = await acquireLock(
          store,
          { name, lease: wanted, value },
          call,
          onGone,
        );
        return { header, leader: { name, key, rev: revision, lease } };
      },
      true,
    ),
    Proclaim: unary(messages.proclaimRequest, messages.onlyHeader, async ({ leader, value }, call) => {
      const { header, succeeded } = await asLeader(store, leader, value, call);
      if (succeeded !== true) throw new GrpcError('unknown', 'election: not leader');
      return { header };
    }),
    Leader: unary(messages.leaderRequest, messages.leaderResponse, async ({ name }, call) => {
      const release = reserveName(store, name);
      const { kv, revision } = await leaderOf(store, name, call).finally(release);
      if (kv === undefined) throw new GrpcError('unknown', 'election: no leader');
      return { header: store.header(revision - 1), kv };
    }),
    Observe: observe(store),
    Resign: unary(messages.resignRequest, messages.onlyHeader, async ({ leader }, call) => {
      const { header } = await asLeader(store, leader, null, call);
      return { header };
    }),
  };
}

/** Updates the leader's value, or resigns if `value` is null. Succeeds only if the caller was still the leader. */
async function asLeader(
  store: EtcdStore,
  leader: messages.LeaderKey | undefined,
  value: Uint8Array | null,
  call: CallContext,
): Promise<messages.TxnResponse> {
  if (leader === undefined) throw new GrpcError('unknown', '"leader" field must be provided');
  const { key, rev: revision, lease } = leader;
  return await changeEntry(store, { key, revision, lease }, value, call);
}
