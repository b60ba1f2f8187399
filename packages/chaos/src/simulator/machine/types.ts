import type { Model } from '@seaworthy/porcupine';
import type { AnyStateMachine, Replica } from '@seaworthy/replica';

import type { Random } from '../../util/random.ts';

/** What a workload is given. Its functions may be destructured. All times are virtual milliseconds. */
export interface SimulatedClient<Machine extends AnyStateMachine, Shared = undefined> {
  /** From 1. */
  readonly id: number;
  /** How often the workload has been called for this client, from 1. */
  readonly round: number;
  /** What {@link SimulationOptions.shared} made for this run. */
  readonly shared: Shared;
  /** Seeded, so that the run can be replayed. */
  readonly random: Random;
  /** The members. Each stays valid when its process restarts; while that is down, calls reject. */
  readonly replicas: readonly Replica<Machine>[];
  /** Returns a random member, if possible one that is running. */
  readonly replica: () => Replica<Machine>;
  readonly sleep: (ms: number) => Promise<void>;
  /** False once the faults are over. A workload with a loop of its own must end then. */
  readonly isRunning: () => boolean;
  /**
   * Records `call` as one operation for the model: `input` is what was asked, and its result the output. If it rejects,
   * its outcome is unknown. Proposals that this client makes meanwhile are not recorded separately.
   */
  readonly record: <Output>(input: unknown, call: () => Output | Promise<Output>) => Promise<Output>;
}

/** A state machine with its clients, and what must hold of them. */
export interface SimulationOptions<Machine extends AnyStateMachine, Shared = undefined> {
  /** Makes a state machine in its initial state. Called for every start of every member. */
  readonly stateMachine: () => Machine;
  /**
   * What a client does. It is called again and again, for each client, until the faults are over. An error of a replica
   * that it does not catch ends only that round; any other error, such as a failed assertion, fails the simulation.
   */
  readonly workload: (client: SimulatedClient<Machine, Shared>) => unknown;
  /** What must hold after every command, by name. An invariant fails by returning false or by throwing. */
  readonly invariants?: Readonly<Record<string, (stateMachine: Machine) => boolean | void>>;
  /** Creates the value that the clients of one run share, such as a list of what was acknowledged. */
  readonly shared?: () => Shared;
  /** Checks the final state against what the clients saw. Fails by returning false or by throwing. */
  readonly atEnd?: (stateMachine: Machine, shared: Shared) => boolean | void;
  /**
   * A model of `@seaworthy/porcupine`, by which the history must be linearizable. A proposal is an operation with its
   * command as input and its result as output; see {@link SimulatedClient.record} for others.
   */
  readonly model?: Model<unknown, unknown, unknown>;
  /**
   * The number of seeds to run, starting at seed 1, or a list of seeds. Default: as many as fit `timeLimitMs`, or 6
   * without it.
   */
  readonly seeds?: number | readonly number[];
  /** The real time, in milliseconds, after which no further seed is started. */
  readonly timeLimitMs?: number;
  /** The most clients of a run. Default 3. */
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
  /** Runs this plan of a {@link SimulationError} instead of seeds. */
  readonly plan?: string;
  /** Called with every line of the trace. */
  readonly trace?: (line: string) => void;
}

/** What a simulation that found nothing has exercised, in all of its runs. */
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
  /** How often a new cluster was made of a backup or of one member's disk. */
  readonly rebuilds: number;
  /** Runs whose history the model's checker could not decide within its budget. */
  readonly undecided: number;
  /** These figures as one sentence. */
  readonly text: string;
}
