/**
 * The internals that this package shares with `@seaworthy/kv-server` and the simulator. Other programs should not use
 * them, because they may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { DigestMonitor, withDigests } from './digest/digest-monitor.ts';
export { ReplicaError } from './errors.ts';
export { runInSlices } from './util/run-in-slices.ts';
export { ReplicatedMachine } from './machine/replicated-machine.ts';
export { whyNotJson } from './machine/strict-json.ts';
export { diskOf, type Disk } from './node/disk-monitor.ts';
export { given, LOG_OPTIONS, RAFT_OPTIONS, type EngineOptions } from './node/engine-options.ts';
export {
  DEFAULT_SCRUB_EVERY_MS,
  peerDetectionMsAt,
  type Discovery,
  type OpenStorage,
  type Orchestration,
} from './node/member-options.ts';
export { isAlone } from './node/membership-options.ts';
export { Member, type MemberProgram } from './node/member.ts';
export { Scrubber } from './node/scrubber.ts';
export { MembershipError, type ChangeRefusal, type StartRefusal } from './membership/errors.ts';
export { MAX_UNSTARTED } from './membership/member-changes.ts';
export { laterId, nameOf, roleOfUnstarted, uniquePart, unstartedId } from './membership/member-id.ts';
export type { MemberList, MemberStatus } from './membership/member-list.ts';
export { membersOf } from './membership/member-reconciler.ts';
export type { Note } from './membership/member-record-store.ts';
export { decodeRecord, encodeRecord, newRecord, type MemberIdentity } from './membership/member-record.ts';
export { Membership } from './membership/membership.ts';
export type { Departure } from './membership/orchestration/departure.ts';
export type { ObsoleteData } from './membership/orchestration/judge-data.ts';
export type { Orchestrator } from './membership/orchestration/orchestrator.ts';
export { changesMembers, encodeRefusal, type Change } from './membership/peer-requests.ts';
export { peerTimeoutsFor } from './membership/peer-timeouts.ts';
export type { PeerHooks } from './membership/peers.ts';
export { doubling, Histogram } from './metrics/histogram.ts';
export { LeaderChanges } from './metrics/leader-changes.ts';
export { observeMember, type MemberMetricSources } from './metrics/member-metrics.ts';
export { add, addCounter, addGauge, addHistograms, MetricRegistry } from './metrics/metric-registry.ts';
export { TimedLogStore } from './metrics/timed-log-store.ts';
export { founderOf, recordFounder, type Founder } from './recovery/founder.ts';
export { keepLog } from './recovery/keep-log.ts';
export { recoverDirectory } from './recovery/recover.ts';
export { restoreDirectory } from './recovery/restore.ts';
export { inspectSurvivor, type Survivor } from './recovery/survivor.ts';
export { Certificates, type ClientTls, type PeerTls } from './tls/certificates.ts';
export { transportTls } from './tls/credentials.ts';
export { readCertificates, type CertificateFiles } from './tls/files.ts';
export { tryForClients, tryForPeers } from './tls/test-handshake.ts';
export { formatAddress, isLoopback, isWildcard, parseAddress, type Address } from './util/address.ts';
export { MAX_TIMER_MS, within } from './util/deadline.ts';
export { alignedDelay, every } from './util/every.ts';
export { Poll } from './util/poll.ts';
export { BLIND_MARGIN, floorAbove, floorAt, SHORT_LIMIT } from './util/floor.ts';
export { pause } from './util/pause.ts';
export { SERVER_REMEDIES } from './util/remedies.ts';
export type { Warning } from './util/warning.ts';
export { LevelMonitor } from './level/level-monitor.ts';
export { deduplicate } from './sessions/deduplicate.ts';
export { Session, type AnswerFormat } from './sessions/session.ts';
export { Sessions } from './sessions/sessions.ts';
export { openReplica } from './replica/local-replica.ts';
export { CLUSTER_ID_PREFIX, DEFAULT_ELECTION_TIMEOUT_MS, memberOptionsOf } from './replica/settings.ts';
