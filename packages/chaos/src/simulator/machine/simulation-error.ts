import { ChaosError } from '../../errors.ts';

/** The kinds of mistake that a simulation can find. */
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
  // Any other string is one of Raft's properties, and indicates a bug in Seaworthy itself.
  | (string & Record<never, never>);

/**
 * Thrown when a simulation finds a mistake. The message describes the mistake, how to replay it, and what led to it.
 */
export class SimulationError extends ChaosError {
  override readonly name = 'SimulationError';
  readonly property: SimulationProperty;
  readonly seed: number;
  /** The plan of the shrunk run. Pass it as the option `plan` to replay that run. */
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
    // The plan is not enumerable, because test runners would otherwise print all of it below the message.
    Object.defineProperty(this, 'plan', { value: found.plan });
  }
}
