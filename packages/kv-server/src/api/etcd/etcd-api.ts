// This folder lets programs written for etcd use the store unchanged. It translates each call of etcd's v3 API into
// the store's own commands, and translates the answer back. `../grpc` carries the calls.
//
// The two APIs differ in three ways. A revision is the number that a store gives each transaction, and etcd's first
// revision is 1, whereas the store's is 0. The store's own client retries a write safely by numbering it within a
// session. etcd's clients have no sessions, so the server must retry for them. And etcd answers a range in one message,
// whereas the store returns a page, a bounded part of the range, at a time.
//
// These invariants follow. Every revision that an etcd client sees is the store's revision plus one. A write that the
// server retries takes effect at most once. All pages of a range come from one revision, which is pinned (kept in
// memory despite compaction) while the server reads them. Errors have etcd's exact text, because clients compare it.
//
// Read the files in this order:
//
// 1. This file lists the services, and `messages.ts` defines their messages. `gateway.ts` serves the same methods as
//    JSON under `/v3/`.
// 2. `store.ts` converts revisions and keys. `execution.ts` retries a command during a leader change or overload, and
//    decides when to give up. `write-deduplicator.ts` gives writes a session, so that a retry is not applied twice.
//    `errors.ts` maps the store's refusals to etcd's status codes and texts. `decide-once.ts` shows a call of several
//    commands to the interceptors as a whole.
// 3. `kv.ts` has Range, Put, DeleteRange, Txn and Compact, and splits a deletion that is too large into batches.
//    `txn.ts` checks a transaction's limits and translates it, and `distinct-keys.ts` refuses one that changes a key
//    twice. `deferred-reads.ts` handles a transaction whose answer would exceed the store's limit: it performs the
//    large reads after the transaction.
// 4. `range.ts` sorts, filters and limits a range, and refuses it if memory is short. `range-scan.ts` reads the later
//    pages, and `history-pins.ts` protects their revision from compaction. `range-stream.ts` sends a message per page.
// 5. `watch.ts` creates, reopens and cancels watches, and reports their progress. `watch-responses.ts` encodes events
//    and splits them into fragments. `ordered-answers.ts` keeps a stream's answers in the order of its requests.
// 6. `lease.ts` grants leases and keeps renewing them through an election. `lease-ids.ts` maps etcd's 64-bit lease ids
//    to the store's numbers. `lock.ts` has the Lock and Election services, and `acquire-lock.ts` queues their waiters
//    and removes a waiter whose client has gone.
// 7. The rest is administration: `auth.ts` and `permissions.ts` for logins, users and roles, `cluster.ts` and `ids.ts`
//    for members, `maintenance.ts` for status, hashes and defragmentation, `snapshot.ts` for backups, `alarms.ts` for
//    NOSPACE and CORRUPT, and `health.ts` for etcd's health paths.

import type { Clock } from '@seaworthy/core';

import type { Check, NodeLocation, ServerStatus } from '../../health/status.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { Accounts } from '../../service/auth/accounts.ts';
import type { Backups } from '../../service/backups.ts';
import type { KvService } from '../../service/kv-service.ts';
import { finite, stream, unary, type Method } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import type { ChangeMembers } from '../http/member-routes.ts';
import { EtcdAlarms } from './alarms.ts';
import { authMethods } from './auth.ts';
import { clusterMethods, EtcdMembers } from './cluster.ts';
import { EtcdHealth } from './health.ts';
import { kvMethods } from './kv.ts';
import { leaseMethods } from './lease.ts';
import { electionMethods, lockMethods } from './lock.ts';
import { maintenanceMethods } from './maintenance.ts';
import * as messages from './messages.ts';
import { rangeStream } from './range-stream.ts';
import { EtcdStore } from './store.ts';
import { WatchStream } from './watch.ts';

export interface EtcdOptions {
  readonly service: KvService;
  readonly machine: KvStateMachine;
  readonly clock: Clock;
  readonly location: () => NodeLocation;
  readonly status: () => ServerStatus | null;
  /** The server's own checks of `/readyz`. */
  readonly readiness: () => readonly Check[];
  /** Whether the data of this member differs from that of the majority. */
  readonly isOutvoted: () => boolean;
  readonly changeMembers: ChangeMembers;
  readonly accounts: Accounts;
  readonly backups: Backups;
  readonly defragment: () => Promise<boolean>;
}

const SERVING = 1;
const NOT_SERVING = 2;

export interface EtcdApi {
  /** All methods of etcd's v3 API, by the paths that gRPC gives them. */
  readonly methods: ReadonlyMap<string, Method>;
  readonly health: EtcdHealth;
  /** Whether a deletion in batches is still running. Such a deletion continues after its call has ended. */
  readonly hasUnfinishedWork: () => boolean;
}

export function createEtcdApi(options: EtcdOptions): EtcdApi {
  const store = new EtcdStore(options);
  const alarms = new EtcdAlarms(store, options.isOutvoted);
  const members = new EtcdMembers(store, options.changeMembers);
  const { accounts, backups, status, readiness, defragment } = options;
  const isVoter = (): boolean => {
    const found = status();
    return found?.voters.includes(found.node) === true;
  };
  const health = new EtcdHealth({ store, alarms, isVoter, readiness });
  const methods = new Map<string, Method>();
  const add = (service: string, all: Readonly<Record<string, Method>>): void => {
    for (const [name, method] of Object.entries(all)) methods.set(`/${service}/${name}`, method);
  };
  add('etcdserverpb.KV', { ...kvMethods(store), RangeStream: finite(rangeStream(store)) });
  add('etcdserverpb.Watch', {
    Watch: stream(
      messages.watchRequest,
      messages.watchResponse,
      (outgoing, call) => new WatchStream(store, outgoing, call),
    ),
  });
  add('etcdserverpb.Lease', leaseMethods(store));
  add('etcdserverpb.Cluster', clusterMethods(store, members));
  add(
    'etcdserverpb.Maintenance',
    maintenanceMethods({ store, members, alarms, backups, status, defragment }),
  );
  add('etcdserverpb.Auth', authMethods(store, accounts));
  add('v3lockpb.Lock', lockMethods(store));
  add('v3electionpb.Election', electionMethods(store));
  add('grpc.health.v1.Health', {
    Check: unary(messages.nothing, messages.healthResponse, () => {
      if (status() === null) throw new GrpcError('unavailable', 'this server is still recovering its data');
      const isReady = [...readiness(), ...health.readiness].every(({ ok }) => ok);
      return Promise.resolve({ status: isReady ? SERVING : NOT_SERVING });
    }),
  });
  return { methods, health, hasUnfinishedWork: () => store.splitDeletions > 0 };
}
