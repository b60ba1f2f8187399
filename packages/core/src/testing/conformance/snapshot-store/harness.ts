import type { SnapshotStore } from '../../../ports/snapshot-store.ts';
import type { SnapshotMeta } from '../../../raft/types.ts';
import type { ConformanceCase } from '../types.ts';

/** The fixture that a snapshot store must provide for the conformance tests. A fresh harness holds no data. */
export interface SnapshotStoreHarness {
  /** Opens a store on the data left by earlier stores of this harness. The earlier stores are no longer used. */
  open(): Promise<SnapshotStore>;
  /**
   * Simulates a power cut for the most recently opened store. The store ends at once, and loses whatever it has not
   * made durable.
   */
  crash(): Promise<void>;
}

/** A {@link SnapshotStoreHarness} whose disk can break. */
export interface SnapshotStoreFaultHarness extends SnapshotStoreHarness {
  /** Makes the next write to the disk, or the next sync, fail. */
  failNext(): void;
  /** Alters one byte of this snapshot's stored data. `at` is the position of the byte, as a fraction from 0 to 1. */
  damage(meta: SnapshotMeta, at: number): Promise<void>;
}

export type SnapshotStoreCase = ConformanceCase<SnapshotStoreHarness>;
export type SnapshotStoreFaultCase = ConformanceCase<SnapshotStoreFaultHarness>;
