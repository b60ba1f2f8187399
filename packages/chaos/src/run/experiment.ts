import type { MakeClient } from '../clients/client.ts';
import type { Environment, EnvironmentOptions } from '../environment/environment.ts';
import type { Nemesis } from '../nemesis/nemesis.ts';
import type { KeysWorkloadName, WorkloadName } from '../workload/workload.ts';

/** Everything about a run. */
export interface Experiment {
  /** Names the folder of its runs: letters, digits, dots, dashes. */
  readonly name: string;
  /** The ids of the nodes, such as `n1`. */
  readonly nodes: readonly string[];
  /** Makes the place where the cluster is to run; starts nothing yet. */
  readonly makeEnvironment: (options: Omit<EnvironmentOptions, 'system'>) => Promise<Environment>;
  readonly makeClient: MakeClient;
  readonly workload: WorkloadName;
  /** What a few further processes do with ordered keys; the client needs `call` for that. Default: there are none. */
  readonly besides?: readonly KeysWorkloadName[];
  /** Default: none; then the run proves that the system works, not that it survives. */
  readonly nemesis?: Nemesis;
  readonly seed: number;
  /** How long faults are injected; set-up and final reads come on top. */
  readonly timeLimitSeconds: number;
  /** Client processes. */
  readonly concurrency: number;
  /** Operations per second, all processes together. */
  readonly ratePerSecond: number;
  /** An operation without an answer is given up after so long. Default 2000. */
  readonly operationTimeoutMs?: number;
  /** With fewer successful operations the run proves nothing. Default: a quarter of what the rate asks for. */
  readonly minOperations?: number;
  /** How many keys are in use at a time. Default 8. */
  readonly keys?: number;
  /** Whether the nodes log the events of Raft, so that their silence is suspicious. Default true. */
  readonly hasRaftLogs?: boolean;
  /** The cluster is left alone for so long after the last heal, still under load. Default 3000. */
  readonly quietMs?: number;
  /** A leader must be there within so long, and every node must answer: at the start, and after the last heal. Default 30,000. */
  readonly leaderTimeoutMs?: number;
  /**
   * The deadline of `windUp`, of each call of the environment and the system, and of a nemesis once its signal is aborted.
   * `makeEnvironment`, which may build an image, gets twelve times as long. Default 60,000.
   */
  readonly callTimeoutMs?: number;
  /** Called when the nodes have ended. Answers, in sentences, what went wrong besides; with that, no run is valid. */
  readonly windUp?: () => Promise<readonly string[]>;
}
