import type { NodeStatus } from '@seaworthy/core';

import type { DigestMonitor } from '../digest/digest-monitor.ts';
import type { Scrubber } from '../node/scrubber.ts';
import type { Certificates } from '../tls/certificates.ts';
import type { LeaderChanges } from './leader-changes.ts';
import { add, addCounter, addGauge, type MetricRegistry } from './metric-registry.ts';
import type { TimedLogStore } from './timed-log-store.ts';

/** The sources from which a member's metrics are read at each scrape. A source is null until it has started. */
export interface MemberMetricSources {
  readonly status: () => NodeStatus | null;
  readonly monitor: {
    readonly leaderChanges: LeaderChanges;
    readonly log: TimedLogStore | null;
    readonly scrubber: () => Scrubber | null;
    readonly digests: DigestMonitor | null;
  };
  readonly certificates: () => readonly Pick<Certificates, 'use' | 'expiry'>[];
}

const MS_PER_SECOND = 1000;

/** Registers the metrics that a server and a replica have in common. */
export function observeMember(registry: MetricRegistry, sources: MemberMetricSources): void {
  observeRaft(registry, sources);
  observeScrubber(registry, sources);
  observeDigests(registry, sources);
  observeCertificates(registry, sources);
}

function observeRaft(registry: MetricRegistry, { status, monitor }: MemberMetricSources): void {
  const raft = (name: string, help: string, read: (status: NodeStatus) => number): void =>
    addGauge(registry, `seaworthy_raft_${name}`, help, () => {
      const now = status();
      return now === null ? undefined : read(now);
    });
  raft('term', 'Current term', ({ term }) => term);
  raft('is_leader', '1 if this node is the leader', ({ role }) => (role === 'leader' ? 1 : 0));
  raft('has_leader', '1 if this node knows a leader', ({ leader }) => (leader === null ? 0 : 1));
  raft('snapshot_index', 'Last log index in the snapshot', ({ snapshot }) => snapshot);
  raft('applied_index', 'Last applied log index', ({ applied }) => applied);
  raft('commit_index', 'Last log index known to be committed', ({ commit }) => commit);
  raft('last_index', 'Last log index', ({ last }) => last);
  raft('has_lost_entries', '1 while entries lost to damage are missing', ({ lost }) =>
    lost === null ? 0 : 1,
  );
  const match = 'seaworthy_raft_match_index';
  add(
    registry,
    'gauge',
    match,
    'On the leader: last log index known to be replicated to a peer',
    (observe) => {
      for (const { id, match: upTo } of status()?.peers ?? []) observe(upTo, { peer: id });
    },
  );
  const count = (name: string, help: string, read: () => number): void =>
    addCounter(registry, `seaworthy_${name}`, help, read);
  count('raft_leader_changes', 'Changes of the leader', () => monitor.leaderChanges.count);
  count('log_writes', 'Durable writes to the log', () => monitor.log?.writes ?? 0);
  count('log_write_seconds', 'Total time of these writes', () => {
    return (monitor.log?.waitedMs ?? 0) / MS_PER_SECOND;
  });
}

function observeScrubber(registry: MetricRegistry, { monitor }: MemberMetricSources): void {
  const scrubs = (name: string, help: string, read: (scrubber: Scrubber) => number): void =>
    addCounter(registry, `seaworthy_${name}`, help, () => {
      const scrubber = monitor.scrubber();
      return scrubber === null ? undefined : read(scrubber);
    });
  scrubs('scrubs', 'Complete checks of the stored data', ({ finished }) => finished);
  scrubs('scrub_failures', 'Checks that failed, or could not repair damage', ({ failed }) => failed);
  scrubs('scrub_damages', 'Damaged files found by these checks', ({ damages }) => damages);
}

function observeDigests(registry: MetricRegistry, { monitor }: MemberMetricSources): void {
  const gauge = (name: string, help: string, read: (digests: DigestMonitor) => number): void =>
    addGauge(registry, `seaworthy_${name}`, help, () =>
      monitor.digests === null ? undefined : read(monitor.digests),
    );
  gauge(
    'diverged_members',
    'Members whose data differs from that of the others',
    ({ diverged }) => diverged.size,
  );
  gauge(
    'compared_index',
    'Last log index at which the data was compared with another member',
    ({ comparedAt }) => comparedAt,
  );
  gauge(
    'state_hash_seconds',
    'Processor time of the last hash for a comparison',
    ({ lastCostMs }) => lastCostMs / MS_PER_SECOND,
  );
}

function observeCertificates(registry: MetricRegistry, { certificates }: MemberMetricSources): void {
  const expiry = 'Time at which a certificate expires, in seconds since 1970';
  add(registry, 'gauge', 'seaworthy_certificate_expiry_timestamp_seconds', expiry, (observe) => {
    for (const { use, expiry } of certificates()) observe(expiry.endsAt / MS_PER_SECOND, { use });
  });
}
