/**
 * What `@seaworthy/kv-server` and the simulator share with this package. Not for other programs: it may change in any
 * release.
 *
 * @packageDocumentation
 */
export { DigestMonitor, withDigests } from './digest/digest-monitor.ts';
export { runInSlices } from './digest/run-in-slices.ts';
export { DiskMonitor, diskOf, UNKNOWN_DISK, withDiskReport, type Disk } from './member/disk-monitor.ts';
export { given, LOG_OPTIONS, RAFT_OPTIONS, type EngineOptions } from './member/engine-options.ts';
export { Scrubber } from './member/scrubber.ts';
export type { BootstrapMode } from './members/bootstrap.ts';
export { commonLevel } from './members/common-level.ts';
export { MembershipError, type ChangeRefusal, type StartRefusal } from './members/errors.ts';
export { laterId, nameOf, randomId, roleOfUnstarted, uniquePart } from './members/member-id.ts';
export type { MemberList, MemberStatus } from './members/member-list.ts';
export { membersOf } from './members/member-reconciler.ts';
export { MemberRecordStore, type Note } from './members/member-record-store.ts';
export {
  decodeRecord,
  encodeRecord,
  isHalfRecovered,
  newRecord,
  type MemberIdentity,
} from './members/member-record.ts';
export { Membership, type MembershipOptions } from './members/membership.ts';
export type { Change } from './members/peer-requests.ts';
export { isPeerNetwork, type PeerHooks, type PeerNetwork } from './members/peers.ts';
export { readStoredState } from './members/stored-state.ts';
export { Certificates, type CertificatesOptions, type ClientTls, type PeerTls } from './tls/certificates.ts';
export { transportTls } from './tls/credentials.ts';
export { readCertificates, type CertificateFiles } from './tls/files.ts';
export { tryForClients, tryForPeers } from './tls/test-handshake.ts';
export { formatAddress, isLoopback, isWildcard, parseAddress, type Address } from './util/address.ts';
export { within } from './util/deadline.ts';
export { every } from './util/every.ts';
export type { Warning } from './util/warning.ts';
