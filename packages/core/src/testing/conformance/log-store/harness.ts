import type { LogStore } from '../../../ports/log-store.ts';
import type { ConformanceCase } from '../types.ts';

/** The fixture that a log store must provide for the conformance tests. A fresh harness holds no data. */
export interface LogStoreHarness {
  /** Opens a store on the data left by earlier stores of this harness, whether they were closed or crashed. */
  open(): Promise<LogStore>;
  /**
   * Simulates a power cut for the most recently opened store. The store ends at once without being closed, and loses
   * whatever it has not made durable.
   */
  crash(): Promise<void>;
}

/** A {@link LogStoreHarness} whose disk can break. */
export interface LogStoreFaultHarness extends LogStoreHarness {
  /** Makes the next write to the disk fail. */
  failNext(): void;
}

export type LogStoreCase = ConformanceCase<LogStoreHarness>;
export type LogStoreFaultCase = ConformanceCase<LogStoreFaultHarness>;
