import type { NodeId, NodeStatus } from '@seaworthy/core';
import { add, addCounter, addGauge, addHistograms, type MetricRegistry } from '@seaworthy/replica/internal';

import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { KvService } from '../service/kv-service.ts';
import { ETCD_VERSION } from '../version.ts';
import type { MethodMeter } from './grpc-meter.ts';
import type { NodeMonitor } from './node-monitor.ts';
import type { PeerTraffic } from './peer-meter.ts';

/** The sources from which the etcd-compatible metrics are read at each scrape. */
export interface EtcdMetricSources {
  /** Null while the node recovers. */
  readonly status: () => NodeStatus | null;
  readonly monitor: NodeMonitor;
  readonly service: KvService;
  readonly stateMachine: KvStateMachine;
  /** The id that the etcd API gives a member. */
  readonly memberIdOf: (member: NodeId) => bigint;
}

/** Registers the metrics that etcd's alerts and dashboard use, with etcd's names, labels and buckets. */
export function observeAsEtcd(registry: MetricRegistry, sources: EtcdMetricSources): void {
  observeServer(registry, sources);
  observeStorage(registry, sources);
  observePeers(registry, sources);
  observeGrpc(registry, sources);
  addGauge(registry, 'process_resident_memory_bytes', 'As seaworthy_resident_memory_bytes', () =>
    process.memoryUsage.rss(),
  );
  addCounter(registry, 'process_cpu_seconds', 'Processor time of the process', () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  });
  addGauge(registry, 'process_start_time_seconds', 'Start of the process, in seconds since 1970', () => {
    return performance.timeOrigin / 1000;
  });
}

function observeServer(registry: MetricRegistry, { status, monitor, service }: EtcdMetricSources): void {
  add(registry, 'gauge', 'etcd_server_version', 'The release of etcd that clients are told', (observe) =>
    observe(1, { server_version: ETCD_VERSION }),
  );
  const gauge = (name: string, help: string, read: () => number | undefined): void =>
    addGauge(registry, `etcd_server_${name}`, help, read);
  const count = (name: string, help: string, read: () => number): void =>
    addCounter(registry, `etcd_server_${name}`, help, read);
  // If there is no Raft node yet, report 0 instead of omitting the metric. A node that is waiting for its cluster must
  // trigger the alert about a missing leader.
  gauge('has_leader', '1 if this node knows a leader', () => Number((status()?.leader ?? null) !== null));
  gauge('is_leader', '1 if this node is the leader', () => Number(status()?.role === 'leader'));
  count('leader_changes_seen', 'As seaworthy_raft_leader_changes_total', () => monitor.leaderChanges.count);
  // Despite the suffix `_total`, these two metrics are gauges in etcd too.
  gauge('proposals_committed_total', 'As seaworthy_raft_commit_index', () => status()?.commit);
  gauge('proposals_applied_total', 'As seaworthy_raft_applied_index', () => status()?.applied);
  gauge('proposals_pending', 'Writes that wait for their commit', () => service.proposals.pending);
  count('proposals_failed', 'Writes that Raft refused or lost track of', () => service.proposals.failed);
}

function observeStorage(registry: MetricRegistry, { monitor, stateMachine }: EtcdMetricSources): void {
  // Both metrics have the same value. They differ in etcd by the free space that a defragmentation could reclaim, but
  // our quota counts no such space.
  for (const name of ['etcd_mvcc_db_total_size_in_bytes', 'etcd_mvcc_db_total_size_in_use_in_bytes'])
    addGauge(registry, name, 'As seaworthy_quota_used_bytes', () => stateMachine.store.quotaUsedBytes);
  // Without a quota, this metric is omitted instead of being 0, because alerts divide by it.
  addGauge(
    registry,
    'etcd_server_quota_backend_bytes',
    'As seaworthy_quota_bytes; absent without a limit',
    () => {
      return stateMachine.quotaBytes || undefined;
    },
  );
  const { log, snapshot } = monitor.meters.syncs;
  addHistograms(registry, 'etcd_disk_wal_fsync_duration_seconds', 'Syncs of the log', () => [[log, {}]]);
  addHistograms(registry, 'etcd_disk_backend_commit_duration_seconds', 'Syncs of snapshots', () => [
    [snapshot, {}],
  ]);
}

function observePeers(registry: MetricRegistry, { monitor, memberIdOf }: EtcdMetricSources): void {
  const meter = monitor.meters.peers;
  const idOf = ({ peer }: PeerTraffic): string => memberIdOf(peer).toString(16);
  const count = (name: string, help: string, label: string, read: (peer: PeerTraffic) => number): void =>
    add(registry, 'counter', `etcd_network_peer_${name}_total`, help, (observe) => {
      for (const peer of meter.peers) observe(read(peer), { [label]: idOf(peer) });
    });
  count('sent_bytes', 'Bytes sent to a peer', 'To', ({ sentBytes }) => sentBytes);
  count('received_bytes', 'Bytes received from a peer', 'From', ({ receivedBytes }) => receivedBytes);
  count('sent_failures', 'Messages that could not be sent to a peer', 'To', (peer) => peer.messagesDropped);
  addHistograms(registry, 'etcd_network_peer_round_trip_time_seconds', 'Round trips of pings to a peer', () =>
    meter.peers.map((peer) => [peer.roundTrips, { To: idOf(peer) }]),
  );
}

function observeGrpc(registry: MetricRegistry, { monitor }: EtcdMetricSources): void {
  const { grpc } = monitor.meters;
  add(registry, 'counter', 'grpc_server_started_total', 'Calls of the etcd API that began', (observe) => {
    for (const { started, labels } of grpc.methods) observe(started, labels);
  });
  add(registry, 'counter', 'grpc_server_handled_total', 'Calls of the etcd API that ended', (observe) => {
    for (const { handled, labels } of grpc.methods)
      for (const [code, count] of handled) observe(count, { grpc_code: codeLabel(code), ...labels });
  });
  addHistograms(registry, 'grpc_server_handling_seconds', 'Duration of unary calls of the etcd API', () =>
    grpc.methods.flatMap(({ handling, labels }) => (handling === null ? [] : [[handling, labels] as const])),
  );
  const bytes = (name: string, help: string, read: (method: MethodMeter) => number): void =>
    addCounter(registry, `etcd_network_client_grpc_${name}_bytes`, help, () =>
      grpc.methods.reduce((sum, method) => sum + read(method), 0),
    );
  bytes('received', 'Bytes of gRPC messages from clients', ({ receivedBytes }) => receivedBytes);
  bytes('sent', 'Bytes of gRPC messages to clients', ({ sentBytes }) => sentBytes);
}

/** A status code as Go's gRPC library spells it. */
function codeLabel(code: string): string {
  return code === 'ok' ? 'OK' : code.charAt(0).toUpperCase() + code.slice(1);
}
