import {
  type Change,
  type ChangeRefusal,
  type MemberList,
  MembershipError,
  type MemberStatus,
} from '@seaworthy/replica/internal';
import { isAddress } from '@seaworthy/transport-ws/internal';

import { probeRead } from '../../service/probe-read.ts';
import { isRefusal } from '../../service/refusals.ts';
import { unary, type CallContext, type Method } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { deadlineExceeded, GrpcError } from '../grpc/status.ts';
import { nameIn, type ChangeMembers } from '../http/member-routes.ts';
import { errorOf, etcdError } from './errors.ts';
import { memberIdOf } from './ids.ts';
import * as messages from './messages.ts';
import type { EtcdStore } from './store.ts';

/** The members of the cluster, as etcd's clients know them. */
export class EtcdMembers {
  readonly #store: EtcdStore;
  readonly #change: ChangeMembers;

  constructor(store: EtcdStore, change: ChangeMembers) {
    this.#store = store;
    this.#change = change;
  }

  async list(): Promise<readonly MemberStatus[]> {
    return ((await this.#execute({ type: 'list' })) as MemberList).members;
  }

  /** Returns this store's member id for an etcd member id. Rejects if there is no such member. */
  async find(id: Int): Promise<string> {
    const found = (await this.list()).find((member) => memberIdOf(member.id) === id);
    if (found === undefined) throw etcdError('notFound', 'member not found');
    return found.id;
  }

  /**
   * Rejects unless the caller has root privileges for `what`. Call it before any lookup whose result could
   * leak information.
   */
  async requireRoot(call: CallContext, what: string): Promise<void> {
    const { privileges } = this.#store.service;
    await asEtcd(this.#store, call, () => privileges.requireRoot(call.caller, what));
  }

  /** Carries out an administrative action within the server's interceptors. */
  async intercept<Result>(
    { caller }: CallContext,
    what: string,
    subject: string,
    act: () => Promise<Result>,
  ): Promise<Result> {
    try {
      return await this.#store.service.privileges.intercept(caller, what, subject, act);
    } catch (error) {
      throw isRefusal(error) ? errorOf(error, caller.authorization !== undefined) : error;
    }
  }

  /** Executes a membership change, which requires root. */
  async change(change: Change, call: CallContext): Promise<unknown> {
    const what = `member-${change.type}`;
    await this.requireRoot(call, what);
    // Restart the call's timeout. If the members are far apart, the lookup before a change and the member list after it
    // take seconds each.
    call.onProgress?.();
    const done = await this.intercept(call, what, nameIn(change), () =>
      this.#store.retryWithoutLeader(
        unlessCancelled(call, () => this.#execute(change)),
        (error) => error instanceof GrpcError && error.reason === 'not_leader' && !call.needsLeader,
      ),
    );
    call.onProgress?.();
    this.#store.service.privileges.noteDone(call.caller, what, 'id' in change ? change.id : '');
    return done;
  }

  async #execute(change: Change): Promise<unknown> {
    try {
      return await this.#change(change);
    } catch (error) {
      if (error instanceof MembershipError) throw memberError(error);
      throw error;
    }
  }
}

/** Runs a service call that is not a store command, retries transient refusals, and maps errors to etcd's. */
export async function asEtcd<Result>(
  store: EtcdStore,
  call: CallContext,
  run: () => Promise<Result>,
): Promise<Result> {
  try {
    return await store.retryWithoutLeader(
      unlessCancelled(call, run),
      (error) => isRefusal(error) && store.isTransient(error, call),
    );
  } catch (error) {
    throw isRefusal(error) ? errorOf(error, call.caller.authorization !== undefined) : error;
  }
}

/**
 * Admits a call that reads the status, the members or the alarms. Such a call needs a login only under strict access
 * control.
 */
export async function admitInspection(store: EtcdStore, call: CallContext): Promise<void> {
  const { privileges } = store.service;
  await asEtcd(store, call, async () => {
    await privileges.requireCurrent();
    if (store.machine.access.isStrict) await privileges.requireUser(call.caller);
  });
}

/**
 * Wraps `run` so that it rejects once the call is cancelled. A retry that has waited for a leader must not run after
 * the client's deadline.
 */
function unlessCancelled<Result>(
  { isCancelled }: CallContext,
  run: () => Promise<Result>,
): () => Promise<Result> {
  return () => (isCancelled?.() === true ? Promise.reject(deadlineExceeded()) : run());
}

function memberError({ code, message }: MembershipError): GrpcError {
  switch (code as ChangeRefusal) {
    case 'member_not_found':
      return etcdError('notFound', 'member not found');
    case 'quorum_at_risk':
      return etcdError('failedPrecondition', 're-configuration failed due to not enough started members');
    case 'no_leader':
      return etcdError('unavailable', 'no leader', 'not_leader');
    case 'outcome_unknown':
    case 'change_in_progress':
      return etcdError('unavailable', 'request timed out');
    default:
      return new GrpcError('failedPrecondition', message);
  }
}

/** The methods of `etcdserverpb.Cluster`. */
export function clusterMethods(store: EtcdStore, members: EtcdMembers): Readonly<Record<string, Method>> {
  // As in etcd, membership responses have no revision.
  const header = (): messages.Header => ({ ...store.header(), revision: 0 });
  const listed = async (): Promise<{ header: messages.Header; members: messages.Member[] }> => {
    const all = await members.list();
    return { header: header(), members: all.map(memberOf) };
  };
  const { memberListResponse, memberRequest } = messages;
  return {
    MemberList: unary(messages.memberListRequest, memberListResponse, async ({ linearizable }, call) => {
      await admitInspection(store, call);
      if (linearizable)
        await asEtcd(store, call, async () => {
          const why = await probeRead(store.service, false);
          // oxlint-disable-next-line typescript/only-throw-error -- asEtcd retries or maps refusals
          if (why !== null) throw why;
        });
      return await listed();
    }),
    MemberAdd: unary(
      messages.memberAddRequest,
      messages.memberAddResponse,
      async ({ peerURLs, isLearner }, call) => {
        await members.requireRoot(call, 'member-add');
        const role = isLearner ? 'learner' : 'voter';
        const address = addressIn(peerURLs);
        const change = { type: 'add', address, role, replaces: null, unstarted: true } as const;
        const added = await members.change(change, call).catch(async (error: unknown) => {
          const isTaken = (await members.list()).some(({ peerAddress }) => peerAddress === address);
          throw isTaken ? etcdError('failedPrecondition', 'Peer URLs already exists') : error;
        });
        return { ...(await listed()), member: memberOf((added as { readonly member: MemberStatus }).member) };
      },
    ),
    MemberRemove: unary(memberRequest, memberListResponse, async ({ ID }, call) => {
      await members.requireRoot(call, 'member-remove');
      await members.change({ type: 'remove', id: await members.find(ID) }, call);
      return await listed();
    }),
    MemberPromote: unary(memberRequest, memberListResponse, async ({ ID }, call) => {
      await members.requireRoot(call, 'member-promote');
      const id = await members.find(ID);
      const isLearner = (await members.list()).some(
        (member) => member.id === id && member.role === 'learner',
      );
      if (!isLearner) throw etcdError('failedPrecondition', 'can only promote a learner member');
      await members.change({ type: 'promote', id, replaces: null }, call);
      return await listed();
    }),
    MemberUpdate: unary(messages.memberUpdateRequest, memberListResponse, async ({ ID, peerURLs }, call) => {
      await members.requireRoot(call, 'member-move');
      const address = addressIn(peerURLs);
      await members.change({ type: 'move', id: await members.find(ID), address }, call);
      return await listed();
    }),
  };
}

function memberOf({ id, name, peerAddress, clientUrl, role }: MemberStatus): messages.Member {
  return {
    ID: memberIdOf(id),
    name,
    peerURLs: peerAddress === null ? [] : [`http://${peerAddress}`],
    clientURLs: clientUrl === null ? [] : [clientUrl],
    isLearner: role === 'learner',
  };
}

function addressIn([url = '']: readonly string[]): string {
  const address = /^https?:\/\/([^/]+)\/?$/.exec(url)?.[1];
  if (address === undefined || !isAddress(address))
    throw etcdError('invalidArgument', 'given member URLs are invalid');
  return address;
}
