/**
 * Replicates your own state machine. A single call starts Raft on a real disk and network.
 *
 * @packageDocumentation
 */
export { StorageError } from '@seaworthy/storage-fs';
export { TransportError } from '@seaworthy/transport-ws';

export { MembershipError, type ChangeRefusal, type StartRefusal } from './membership/errors.ts';
export { recoverReplica, restoreReplica, type Recovery } from './replica/new-cluster.ts';
export { startReplica } from './replica/start-replica.ts';
export { ReplicaError, type ReplicaErrorCode } from './errors.ts';
export type { ConvergedEvent, DivergedEvent } from './digest/types.ts';
export type {
  AnyStateMachine,
  ApplyContext,
  BinaryStateMachine,
  CommandOf,
  JsonStateMachine,
  MachineExtras,
  ResultOf,
} from './machine/types.ts';
export type {
  CallOptions,
  Leadership,
  ProposalId,
  ProposeOptions,
  Replica,
  ReplicaEvent,
  ReplicaMember,
  ReplicaOptions,
  ReplicaTls,
} from './replica/types.ts';
