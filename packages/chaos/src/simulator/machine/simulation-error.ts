import { ChaosError } from '../../errors.ts';

/** What a simulation can find. */
export type SimulationProperty =
  | 'nondeterminism'
  | 'state-machine'
  | 'snapshot'
  | 'divergence'
  | 'changed-outside-apply'
  | 'invariant'
  | 'assertion'
  | 'at-end'
  | 'linearizability'
  | 'model'
  | 'workload'
  | 'nothing-exercised'
  | 'liveness'
  // One of Raft's properties, which names a bug in Seaworthy itself.
  | (string & Record<never, never>);

/** A simulation found a mistake. The message says which, how to replay it, and what led to it. */
export class SimulationError extends ChaosError {
  override readonly name = 'SimulationError';
  readonly property: SimulationProperty;
  readonly seed: number;
  /** The shrunk run, for the option `plan`. */
  declare readonly plan: string;

  constructor(
    message: string,
    found: {
      readonly property: string;
      readonly seed: number;
      readonly plan: string;
      readonly cause?: unknown;
    },
  ) {
    super('simulation_failed', message, { cause: found.cause });
    this.property = found.property;
    this.seed = found.seed;
    // Not enumerable, or test runners would print all of it below the message.
    Object.defineProperty(this, 'plan', { value: found.plan });
  }
}
