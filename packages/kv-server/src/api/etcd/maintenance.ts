import type { Outcome } from '@seaworthy/client/wire';

import type { ServerStatus } from '../../health/status.ts';
import type { Backups } from '../../service/backups.ts';
import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from '../../version.ts';
import { finite, stream, unary, type CallContext, type Method } from '../grpc/method.ts';
import { only } from '../shared/store-calls.ts';
import type { EtcdAlarms } from './alarms.ts';
import { admitInspection, type EtcdMembers } from './cluster.ts';
import { etcdError } from './errors.ts';
import { memberIdOf } from './ids.ts';
import { checksumOf } from './item-checksum.ts';
import * as messages from './messages.ts';
import { beginSnapshot, snapshotOf } from './snapshot.ts';
import type { EtcdStore } from './store.ts';
import { nearestWhole } from './whole-number.ts';

export interface MaintenanceOptions {
  readonly store: EtcdStore;
  readonly members: EtcdMembers;
  readonly alarms: EtcdAlarms;
  readonly backups: Backups;
  /** Frees the disk space that this node does not need. Resolves with false if that has failed. */
  readonly defragment: () => Promise<boolean>;
  /** Null while the node recovers. */
  readonly status: () => ServerStatus | null;
}

const NEVER_COMPACTED = -1;

/** The methods of `etcdserverpb.Maintenance`. */
export function maintenanceMethods(options: MaintenanceOptions): Readonly<Record<string, Method>> {
  const { store, members, alarms, backups } = options;
  const { machine, service } = store;
  return {
    Status: unary(messages.nothing, messages.statusResponse, async (_, call) => {
      await admitInspection(store, call);
      const status = options.status();
      if (status === null) throw etcdError('unavailable', 'server stopped');
      const errors = [
        ...(status.leader === null ? ['etcdserver: no leader'] : []),
        ...alarms.all.map(
          ({ kind, member }) => `${member === '0' ? '' : `memberID:${member} `}alarm:${kind} `,
        ),
      ];
      return {
        header: store.header(),
        version: ETCD_VERSION,
        storageVersion: ETCD_CLUSTER_VERSION,
        downgradeInfo: {},
        dbSizeQuota: machine.quotaBytes,
        dbSize: machine.heldBytes,
        dbSizeInUse: machine.liveBytes,
        leader: status.leader === null ? 0 : memberIdOf(status.leader),
        raftIndex: status.commit,
        raftTerm: status.term,
        raftAppliedIndex: machine.lastIndex,
        errors,
        isLearner: !status.voters.includes(status.node),
      };
    }),
    Alarm: unary(messages.alarmRequest, messages.alarmResponse, async (request, call) => {
      await admitInspection(store, call);
      const found = await alarms.answer(request, call);
      return {
        header: store.header(),
        alarms: found.map(({ kind, member }) => ({
          memberID: member === '0' ? 0 : BigInt(member),
          alarm: messages.ALARM_KINDS.indexOf(kind),
        })),
      };
    }),
    // No version is a valid downgrade target, so there is never a downgrade to cancel.
    Downgrade: unary(
      messages.downgradeRequest,
      messages.downgradeResponse,
      async ({ action, version }, call) => {
        await members.requireRoot(call, 'downgrade');
        if (messages.DOWNGRADE_ACTIONS[action] === 'CANCEL')
          return {
            header: store.header(),
            version: ETCD_CLUSTER_VERSION.replace(/\.0$/, ''),
          };
        const isVersion = /^\d+\.\d+(?:\.\d+)?$/.test(version);
        throw etcdError(
          'invalidArgument',
          isVersion ? 'invalid downgrade target version' : 'wrong downgrade target version format',
        );
      },
    ),
    Defragment: unary(messages.nothing, messages.onlyHeader, async (_, call) => {
      await members.requireRoot(call, 'defragment');
      if (!(await members.intercept(call, 'defragment', '', () => options.defragment())))
        throw etcdError('unavailable', 'no snapshot could be stored; see the log of the server');
      return {};
    }),
    Hash: unary(messages.nothing, messages.hashResponse, async (_, call) => {
      await members.requireRoot(call, 'hash');
      return { header: store.header(), hash: await hashAt(store, machine.revision, call) };
    }),
    HashKV: unary(messages.hashKvRequest, messages.hashKvResponse, async ({ revision }, call) => {
      await members.requireRoot(call, 'hash');
      const wanted = revision <= 0 ? machine.revision : nearestWhole(revision) - 1;
      const hash = await hashAt(store, wanted, call);
      const { since } = machine.store;
      const compact_revision = since === 0 ? NEVER_COMPACTED : since + 1;
      return { header: store.header(), hash, compact_revision, hash_revision: wanted + 1 };
    }),
    Snapshot: finite(
      stream(messages.nothing, messages.snapshotResponse, (outgoing, call) => {
        let isWanted = true;
        const send = async (): Promise<void> => {
          const { cluster } = options.status() ?? { cluster: '' };
          for await (const blob of snapshotOf(
            beginSnapshot(store, backups, call),
            backups,
            cluster,
            store.clock,
          )) {
            if (!isWanted) return;
            outgoing.send({ header: store.header(), blob, version: ETCD_CLUSTER_VERSION });
            // Backpressure: wait for the client to read before sending the next chunk.
            await new Promise<void>((resolve) => call.whenWritable(() => resolve()));
          }
          outgoing.end();
        };
        send().catch((error: unknown) => outgoing.fail(error));
        return { onMessage: () => undefined, onEnd: () => undefined, onGone: () => (isWanted = false) };
      }),
    ),
    MoveLeader: unary(messages.moveLeaderRequest, messages.onlyHeader, async ({ targetID }, call) => {
      await members.requireRoot(call, 'member-lead');
      if (!service.leads) throw etcdError('failedPrecondition', 'not leader');
      const transferee = await members.find(targetID).catch(() => null);
      if (transferee === null) throw etcdError('failedPrecondition', 'bad leader transferee');
      await members.change({ type: 'lead', to: transferee }, call);
      return { header: store.header() };
    }),
  };
}

/** A checksum of all keys at a revision. It is the same on all members that have that revision. */
async function hashAt(store: EtcdStore, revision: number, call: CallContext): Promise<number> {
  // The store is empty at revision 0, and a query for revision 0 would read the newest revision instead.
  if (revision === 0) return 0;
  const all = { do: 'get', limit: 0, revision, reverse: false, want: 'values' } as const;
  const end = new Uint8Array(0);
  let hash = 0;
  for (let key: Uint8Array | null = Buffer.alloc(1); key !== null;) {
    const { outcomes } = await store.query(only({ ...all, range: { key, end } }), true, call);
    const page = outcomes[0] as Extract<Outcome, { did: 'get' }>;
    hash = checksumOf(page.items, hash);
    key = page.next;
  }
  return hash;
}
