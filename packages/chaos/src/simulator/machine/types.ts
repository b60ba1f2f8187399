import type { Model } from '@seaworthy/porcupine';
import type { AnyStateMachine, Replica } from '@seaworthy/replica';

import type { Random } from '../../util/random.ts';

/** The argument that a workload receives. Its functions may be destructured. All times are virtual milliseconds. */
export interface SimulatedClient<Machine extends AnyStateMachine, Shared = undefined> {
  /** The client's number, starting at 1. */
  readonly id: number;
  /** The number of this call of the workload for this client, starting at 1. */
  readonly round: number;
  /** The value that {@link SimulationOptions.shared} created for this run. */
  readonly shared: Shared;
  /** Seeded, so that the run can be replayed. */
  readonly random: Random;
  /**
   * The members of the cluster. Each object stays valid when the member's process restarts. While the process is down,
   * calls reject, and reading `stateMachine` or `level` throws.
   *
   * `stop`, `backup`, `removeMember` and `transferLeadership` are refused. `whileLeader` continues across restarts of
   * its member, and resolves when the faults are over, so one client can await it on every member. The query of `read`
   * also runs on other copies of the state and its results are compared, so it must not return any of `ignoreFields`.
   */
  readonly replicas: readonly Replica<Machine>[];
  /** Returns a random member, if possible one that is running. */
  readonly replica: () => Replica<Machine>;
  readonly sleep: (ms: number) => Promise<void>;
  /** Returns false once the faults are over. A workload that has its own loop must then end. */
  readonly isRunning: () => boolean;
  /**
   * Records `call` as one operation for the model. `input` is the operation's input, and the result of `call` is its
   * output. If `call` rejects, the operation's outcome is unknown. Proposals that this client makes in the meantime are
   * not recorded separately.
   */
  readonly record: <Output>(input: unknown, call: () => Output | Promise<Output>) => Promise<Output>;
}

/** A state machine, its clients, and the conditions that they must satisfy. */
export interface SimulationOptions<Machine extends AnyStateMachine, Shared = undefined> {
  /**
   * Makes a state machine in its initial state. It is called for almost every command, and no machine is ever closed.
   * Give each machine that keeps files its own folder, with a name that is not random. The `snapshot` and `restore` of
   * a binary machine may wait for real I/O for up to 10 seconds, during which virtual time stands still.
   */
  readonly stateMachine: () => Machine;
  /**
   * What a client does. It is called repeatedly for each client, until the faults are over. Each call is one round. An
   * error that faults can cause ends only that round, also if it is the `cause` of another error. These errors are
   * `outcome_unknown`, `timeout`, `aborted`, `busy`, `stopped`, `level_not_reached` and `snapshot_failed`. Any other
   * error, such as a failed assertion, fails the simulation. So does a round that is still running 30 virtual seconds
   * after the faults have ended.
   */
  readonly workload: (client: SimulatedClient<Machine, Shared>) => unknown;
  /** Named conditions that must hold after every command. An invariant fails by returning false or by throwing. */
  readonly invariants?: Readonly<Record<string, (stateMachine: Machine) => boolean | void>>;
  /** Creates the value that the clients of one run share, such as a list of what was acknowledged. */
  readonly shared?: () => Shared;
  /** Checks the final state against what the clients saw. Fails by returning false or by throwing. */
  readonly atEnd?: (stateMachine: Machine, shared: Shared) => boolean | void;
  /**
   * A model for `@seaworthy/porcupine`. The history must be linearizable with respect to it. Each proposal is an
   * operation, with its command as the input and its result as the output. A result of `undefined` is recorded as
   * `null`, and attempts with the same session and sequence number count as one operation. To record other operations,
   * see {@link SimulatedClient.record}.
   */
  readonly model?: Model<unknown, unknown, unknown>;
  /**
   * The number of seeds to run, starting at seed 1, or a list of seeds. Default: as many as fit into `timeLimitMs`, or
   * 6 if no time limit is set.
   */
  readonly seeds?: number | readonly number[];
  /** The real time, in milliseconds, after which no further seed is started. */
  readonly timeLimitMs?: number;
  /** The maximum number of clients in a run. Default 3. */
  readonly clients?: number;
  /** The virtual time during which a run injects faults and starts new rounds. Default 8,000. */
  readonly durationMs?: number;
  /** The longest quiet time, in which all clients pause. 0 turns quiet times off. Default 30 days. */
  readonly maxQuietMs?: number;
  /** The previous release of the state machine. Members begin with it, and are upgraded one by one. */
  readonly upgradeFrom?: () => AnyStateMachine;
  /** Names of fields that are not replicated state, such as caches and metrics. They are not compared. */
  readonly ignoreFields?: readonly string[];
  /** Whether it is a failure to use the real clock, randomness, timers, time zone or locale. Default true. */
  readonly guards?: boolean;
  /** Runs this plan, taken from a {@link SimulationError}, instead of running seeds. */
  readonly plan?: string;
  /** Called with every line of the trace. */
  readonly trace?: (line: string) => void;
}

/** What a simulation exercised across all of its runs, if it found no mistake. */
export interface SimulationSummary {
  readonly seeds: number;
  /** Commands that were applied. */
  readonly commands: number;
  readonly reads: number;
  /** Proposals whose clients did not learn the outcome. */
  readonly unknownOutcomes: number;
  readonly faults: number;
  readonly elections: number;
  readonly restarts: number;
  /** How often a member restored a snapshot. */
  readonly restores: number;
  readonly quietTimes: number;
  /** How often a new cluster was created from a backup, or from one member's disk. */
  readonly rebuilds: number;
  /** Runs whose history the model's checker could not decide within its budget. */
  readonly undecided: number;
  /** These figures as one sentence. */
  readonly text: string;
}
