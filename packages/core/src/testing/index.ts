/**
 * Helpers for testing code that is built on `@seaworthy/core`: a clock that the test advances, a seeded random source,
 * in-memory stores, and a scripted cluster. That cluster runs the pure protocol, does only what the script says, and is
 * checked for Raft's properties.
 *
 * @packageDocumentation
 */
export { Invariants } from './invariants.ts';
export { MemoryHub, type HubTransportOptions } from './memory-hub.ts';
export { MemoryLogStore } from './memory-log-store.ts';
export { MemorySnapshotStore } from './memory-snapshot-store.ts';
export { ScriptedCluster, type Envelope, type ScriptedClusterOptions } from './scripted-cluster.ts';
export type { ScriptedNode, ConfirmedRead } from './scripted-node.ts';
export { SeededRandom } from '../system/seeded-random.ts';
export { VirtualClock } from './virtual-clock.ts';
export {
  logStoreConformance,
  logStoreFaultConformance,
  type LogStoreCase,
  type LogStoreFaultCase,
  type LogStoreFaultHarness,
  type LogStoreHarness,
} from './conformance/log-store/index.ts';
export type { ConformanceCase } from './conformance/types.ts';
export {
  snapshotStoreConformance,
  snapshotStoreFaultConformance,
  type SnapshotStoreCase,
  type SnapshotStoreFaultCase,
  type SnapshotStoreFaultHarness,
  type SnapshotStoreHarness,
} from './conformance/snapshot-store/index.ts';
export {
  stateMachineConformance,
  type StateMachineCase,
  type StateMachineHarness,
} from './conformance/state-machine/index.ts';
export {
  transportConformance,
  transportFaultConformance,
  type TransportCase,
  type TransportFaultCase,
  type TransportFaultHarness,
  type TransportHarness,
  type TransportSetup,
} from './conformance/transport/index.ts';
