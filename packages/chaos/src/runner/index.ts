/**
 * Tests a distributed system of your own. `defineTest` combines a system, a client, a workload and faults into a test,
 * which `seaworthy-chaos run` or any test runner can run. Nothing of Seaworthy's store or simulator is loaded.
 *
 * @packageDocumentation
 */
export { defineTest, type ChaosTest } from './test-file/define-test.ts';
export type { Duration, TestDefinition } from './test-file/test-definition.ts';
export type { RunOptions, RunOutcome } from './run/run-experiment.ts';
export { ChaosError, type ChaosErrorCode } from '../errors.ts';

export { startSystem, type StartOptions } from './scripted/start-system.ts';
export type { InjectedFault, RunningSystem } from './scripted/running-system.ts';
export { connectSystem } from './scripted/connect-system.ts';
export type { FaultTarget } from './scripted/aim-fault.ts';

export {
  defineSystem,
  type RoleDefinition,
  type SetUpActions,
  type SystemDescription,
  type SystemNode,
  type SystemStatus,
  type Words,
} from './environment/define-system.ts';
export type { Endpoint } from './environment/endpoint.ts';
export type { RunningNode } from './environment/system.ts';
export type { SshOptions } from './environment/ssh/ssh-options.ts';

export { connectLines, type LineConnection } from './clients/connect-lines.ts';
export { programClient } from './clients/program-client.ts';
export type { Client, Connection, ConnectionContext } from './clients/connection.ts';
export type { Json, Operation, Outcome } from './history/operation.ts';

export type { Nemesis, NemesisContext, RunParameters } from './nemesis/interface/nemesis.ts';
export { nemesis, type NemesisOptions } from './nemesis/make-nemesis.ts';
export {
  defineFault,
  type FaultDefinition,
  type ListedFault,
  type NodeFaultState,
  type ShortEvidence,
} from './nemesis/interface/define-fault.ts';
export type {
  Fault as NemesisFault,
  FaultContext,
  FaultState,
  PlanContext,
  TargetPlan,
} from './nemesis/interface/fault.ts';
export type { LogPatterns } from './environment/logs/log-patterns.ts';
export * as faults from './nemesis/faults/factories.ts';
export type { JitterOptions } from './nemesis/faults/network/jitter.ts';
export type { LatencyOptions } from './nemesis/faults/network/latency.ts';
export type { LossOptions } from './nemesis/faults/network/loss.ts';
export type { NarrowOptions } from './nemesis/faults/network/narrow.ts';
export type { TrafficFaultOptions } from './nemesis/faults/network/choose-links.ts';
export type { DamageOptions } from './nemesis/faults/disk/damage-fault.ts';
export type { Evidence, Measured } from './nemesis/interface/injection.ts';

export { workloads, type BuiltInWorkloadName } from './workloads/workloads.ts';
export type { WorkloadName } from './workloads/workload-names.ts';
export type { ConsistencyOptions, ConvergenceOptions, KeyOptions } from './workloads/options.ts';
export type { BankOptions } from './workloads/bank/bank-workload.ts';
export type { TransactionOptions } from './workloads/transactions/transaction-workload.ts';
export type { QueueOptions } from './workloads/queue/queue-workload.ts';
export type { LockOptions } from './workloads/lock/lock-workload.ts';
export { gen } from './generators/gen.ts';
export type {
  GeneratorContext,
  GeneratorSetting,
  OperationGenerator,
  OperationSource,
  StatefulGenerator,
  Wait,
} from './generators/generator.ts';
export type { PerKeyOptions } from './generators/per-key.ts';
export {
  defineWorkload,
  type FinalOperations,
  type Workload,
  type WorkloadDefinition,
} from './workloads/workload.ts';

export type { CheckerFunction, Checkers } from './checkers/checkers-of.ts';
export type { CompletedOperation } from './history/completed-operation.ts';
export { linearizable, type LinearizableOptions } from './checkers/linearizable.ts';
export { isolation, type IsolationOptions } from './checkers/isolation.ts';
