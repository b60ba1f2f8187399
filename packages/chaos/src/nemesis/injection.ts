import type { FaultClass } from '../environment/environment.ts';
import type { FaultRecord } from '../history/event.ts';

export type Measured = Record<string, number | string | boolean>;

/** Whether a fault was seen to be in force. */
export type Evidence = {
  /** What was seen at the system under test, in one sentence. */
  readonly evidence?: string;
  readonly measured: Measured;
} & ({ readonly status: 'installed' } | { readonly status: 'indeterminate'; readonly reason: string });

/** A fault whose victims are known, ready to be injected. */
export interface Injection {
  readonly needs: readonly FaultClass[];
  readonly nodes: readonly string[];
  readonly description: string;
  /**
   * Resolves when the fault is in force; a slow injection calls `begins` as soon as it affects the cluster.
   * Fails with `fault_refused` if the system rejected the change and nothing was altered.
   */
  inject(begins: () => void): Promise<void>;
  /** Checks whether the fault has an effect, after {@link Injection.inject}. */
  verify(): Promise<Evidence>;
  /** Checks again at the end of the fault, for effects that show only over time. */
  verifyLate?(): Promise<Evidence | undefined>;
  undo(): Promise<void>;
  /** After {@link Injection.undo}: describes anything that was not restored. */
  leftOver?(): Promise<string | undefined>;
}

export type FaultHead = Pick<FaultRecord, 'id' | 'kind' | 'nodes' | 'description'>;
