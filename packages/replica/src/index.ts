/**
 * Replicates a state machine of your own: Raft on real disk and network, in one call.
 *
 * @packageDocumentation
 */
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
  ProposalId,
  ProposeOptions,
  Replica,
  ReplicaEvent,
  ReplicaOptions,
} from './replica/types.ts';
