import type { Random } from '../../../ports/random.ts';
import type { StateMachine } from '../../../ports/state-machine.ts';
import type { ConformanceCase } from '../types.ts';

/** The fixture that a state machine must provide for the conformance tests. */
export interface StateMachineHarness {
  /** A machine that has applied nothing yet. */
  create(): StateMachine<unknown>;
  /**
   * Generates the beginning of a log, with one command for each of these indices. The commands are chosen by `random`,
   * and the same random numbers must give the same commands. They should cover everything that commands can do,
   * including being refused. No two long logs should lead to the same state.
   */
  commands(random: Random, indices: readonly number[]): readonly Uint8Array[];
  /**
   * Returns a value that is deeply equal for two machines if and only if they are in the same state. Default: the bytes
   * of a snapshot.
   */
  describe?(machine: StateMachine<unknown>): unknown;
}

export type StateMachineCase = ConformanceCase<StateMachineHarness>;
