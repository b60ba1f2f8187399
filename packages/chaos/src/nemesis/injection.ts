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
   * Resolves when the fault is in force; whoever takes longer calls `begins` once it hurts. Fails with `fault_refused` if the system
   * would not have it, and everything is as it was.
   */
  inject(begins: () => void): Promise<void>;
  /** Looks whether the fault has an effect, after {@link Injection.inject}. */
  verify(): Promise<Evidence>;
  /** The same at the end of the fault, where only then it can be told. */
  verifyLate?(): Promise<Evidence | undefined>;
  undo(): Promise<void>;
  /** After {@link Injection.undo}: what is still not as it was, in words. */
  leftOver?(): Promise<string | undefined>;
}

export type FaultHead = Pick<FaultRecord, 'id' | 'kind' | 'nodes' | 'description'>;
