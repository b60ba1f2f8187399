import { ChaosError } from '../../errors.ts';

/**
 * The kinds of mistake that a simulation can find.
 *
 * - `nondeterminism`: the state machine used a clock, randomness, a timer, or the local time zone or locale.
 * - `state-machine`: a method threw, did not end, or returned a promise or a value that JSON cannot represent.
 * - `snapshot`: a restored snapshot differs from the original, or answers a command or a read differently.
 * - `divergence`: at the same log index, two members differ in a result, a read, a field, the snapshot or the digest.
 * - `batching`: the machine sets `takesBatches`, and depends on which entries `apply` gets together.
 * - `changed-outside-apply`: a query of `read`, an invariant or a client changed the state.
 * - `invariant`, `at-end`, `assertion`: an invariant or `atEnd` failed, or the workload threw.
 * - `linearizability`, `model`: the history does not fit the model, or the model threw or has a mistake.
 * - `workload`: the workload cannot be replayed, or does not end.
 * - `nothing-exercised`: no command was applied, or the checker could not decide any history.
 * - `rebuild`: no cluster could be restored from a backup or recovered from a disk.
 * - `crash`: a replica stopped although no fault explains it.
 */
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
