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
  /** Whether work goes on that outlasts its call. */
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
