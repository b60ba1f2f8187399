/**
 * Jepsen-style tests of distributed systems: start a cluster, run a workload, inject faults, record the history of the
 * clients, and check it against a model.
 *
 * This entry point exports everything: all of the entry point `runner`, the lower-level API of experiments and
 * environments, and the tests of Seaworthy's own store. A test of another system imports `runner`, which loads much
 * less.
 *
 * @packageDocumentation
 */
export * from './runner/index.ts';

export { runExperiment } from './seaworthy/system/run-experiment.ts';
export type { Experiment } from './runner/run/setup/experiment.ts';
export type {
  LinkShape,
  ShapedTraffic,
  TrafficControl,
} from './runner/environment/controls/network/traffic.ts';
export type {
  DamagedFile,
  DataFile,
  Disks,
  FileDamage,
  FreezeCycle,
  PowerLoss,
} from './runner/environment/controls/disk/disks.ts';
export type { FaultPlan, LeftOutFault, ScheduledFault } from './runner/nemesis/interface/fault-plan.ts';
export { readFaultPlan } from './runner/run/storing/read-fault-plan.ts';
export {
  shrinkFaults,
  type RunAgain,
  type ShrinkFaultsOptions,
  type ShrunkFaults,
} from './runner/run/shrink/shrink-faults.ts';
export { analyzeRun } from './seaworthy/system/analyze-run.ts';
export type { AnalyzeOptions } from './runner/run/storing/analyze.ts';
export type { RunFolder } from './runner/run/storing/run-folder.ts';
export { exitCodeOf } from './runner/run/exit-codes.ts';
export { repeatTest, type RepeatOptions, type RepeatOutcome } from './runner/run/repeat-test.ts';
export type { FinishedRun } from './runner/report/finished-run.ts';
export { renderJunit } from './runner/report/junit.ts';
export { renderMarkdown } from './runner/report/markdown.ts';
export type { Output } from './runner/run/output/progress.ts';

export type {
  Bypass,
  Capability,
  LinkTraffic,
  ClockReading,
  ClockSetting,
  WipeResult,
  Environment,
  EnvironmentOptions,
  ProcessStatus,
  FaultClass,
  Link,
  NodeAddress,
  NodeExit,
  NodePool,
  ProcessCount,
} from './runner/environment/environment.ts';
export { chooseEnvironment, type EnvironmentChoice } from './runner/environment/choose-environment.ts';
export type {
  ClusterMember,
  ContainerImage,
  ContainerSpec,
  MemberOperations,
  NodeCommand,
  NodeContext,
  NodeStatus,
  StateDigest,
  SystemUnderTest,
} from './runner/environment/system.ts';
// This module adds the member `look` to `SystemUnderTest`.
export type {} from './seaworthy/system/server.ts';

export { FAULT_KINDS, type FaultKind } from './runner/nemesis/faults/kinds.ts';
export {
  planFaults,
  plannedNemesis,
  type FaultAction,
  type PlannedFault,
  type PlannedNemesisOptions,
  type PlanOptions,
} from './runner/nemesis/planned-faults.ts';
export type { Target } from './runner/nemesis/interface/fault.ts';
export type { OneWay } from './runner/nemesis/faults/network/grudge.ts';

export type {
  ClientContext,
  KeysCompletion,
  MakeClient,
  Routing,
  StoreCompletion,
  StoreOperation,
  StoreTransaction,
  TestClient,
  TransactionCompletion,
} from './runner/clients/client.ts';
export type { TransactionShape } from './runner/generators/transaction-generator.ts';
export type { IsolationFindings, ReportedResult, ReportedViolation } from './runner/checkers/checker.ts';

export type {
  EventType,
  FaultRecord,
  HistoryEvent,
  NemesisEvent,
  NoteRecord,
  OperationEvent,
  Value,
} from './runner/history/event.ts';
export type {
  Item,
  KeysAnswer,
  KeysRequest,
  PartResult,
  WatchEvent,
  WatchRevision,
  WatchedKeys,
} from './runner/history/keys.ts';
export type { KeysPlan, KeysRange } from './runner/history/transaction.ts';
export { parseHistory } from './runner/history/reader.ts';
export {
  fileSink,
  Recorder,
  type AnyInvocation,
  type Completion,
  type HistorySink,
  type MonotonicNanoseconds,
} from './runner/history/recorder.ts';

export {
  checkLinearizability,
  type LinearizabilityOptions,
  type ModelName,
} from './runner/verdict/linearizability.ts';
export type { NodeLog, RaftEvent } from './seaworthy/system/raft-log/node-log.ts';
export { checkRun, type RunCheckInput } from './seaworthy/system/check-run.ts';
export type { KeysCheck, KeysResults, KeysViolation } from './runner/verdict/keys-results.ts';
export type { RunRequirements } from './runner/verdict/efficacy.ts';
export type {
  Anomaly,
  CheckReport,
  ClockSample,
  Counts,
  FinalState,
  ExperimentRecord,
  InvariantViolation,
  LeaderTerm,
  MemoryUse,
  Results,
  Verdict,
} from './runner/verdict/results.ts';

export {
  shrink,
  type ShrinkOptions,
  type ShrinkResult,
  type TryPlan,
} from './seaworthy/simulation/shrink.ts';
export { simulate, type SimulateOptions } from './seaworthy/simulation/simulate.ts';
export { SimulationError, type SimulationProperty } from './simulator/machine/simulation-error.ts';
export type { SimulatedClient, SimulationOptions, SimulationSummary } from './simulator/machine/types.ts';
export type { InvariantChecker } from './simulator/engine/world/world.ts';
export type {
  Fault as SimulatedFault,
  LinkQuality,
  Observation,
  Target as FaultTarget,
  Violation,
} from './simulator/engine/plan.ts';
export type { Exercised, Plan, RunResult } from './seaworthy/simulation/plan.ts';

export { HistoryFormatError } from './errors.ts';

export { createComposeEnvironment } from './runner/environment/containers/compose/compose-environment.ts';
export type { ComposeOptions } from './runner/environment/containers/compose/compose-options.ts';
export {
  createSshEnvironment,
  type SshEnvironmentOptions,
} from './runner/environment/ssh/ssh-environment.ts';
export type { CpuControl } from './runner/environment/controls/cpu/node-cpus.ts';
export type { CpuThrottling } from './runner/environment/controls/cpu/cgroup.ts';
export type { MonotonicControl } from './runner/environment/controls/clock/time-namespaces.ts';
