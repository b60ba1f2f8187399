import type { MakeClient } from '../../clients/client.ts';
import type { Client } from '../../clients/connection.ts';
import type { Environment, EnvironmentOptions } from '../../environment/environment.ts';
import type { Rule, RunStart } from '../../history/run-notes.ts';
import type { Nemesis } from '../../nemesis/interface/nemesis.ts';
import type { ExtraWorkloadName, WorkloadName } from '../../workloads/workload-names.ts';
import type { Workload } from '../../workloads/workload.ts';

/** The former names of fields of an experiment. */
interface OlderExperimentFields {
  /** @deprecated Use `extraWorkloads`. */
  readonly besides?: readonly ExtraWorkloadName[];
  /** @deprecated Use `startTimeoutMs`. */
  readonly leaderTimeoutMs?: number;
  /** @deprecated Use `finalCheck`. */
  readonly windUp?: () => Promise<readonly string[]>;
}

/** Everything about a run. */
export interface Experiment extends OlderExperimentFields {
  /** Names the folder of its runs: letters, digits, dots, dashes. */
  readonly name: string;
  /** The ids of the nodes, such as `n1`. */
  readonly nodes: readonly string[];
  /** Creates the environment in which the cluster runs; starts nothing yet. */
  readonly makeEnvironment: (options: Omit<EnvironmentOptions, 'system'>) => Promise<Environment>;
  /** Connects a client process to its node. Give exactly one of `client` and `makeClient`. */
  readonly client?: Client;
  /** Makes a client that decides for itself which node to use, for `kv`, `register`, transactions and ordered keys. */
  readonly makeClient?: MakeClient;
  readonly workload: WorkloadName | Workload;
  /**
   * Workloads that a few extra processes run. The client needs `call` for those of ordered keys, and `transact` for
   * `list-append`, which is checked as strict serializable. Default: none.
   */
  readonly extraWorkloads?: readonly ExtraWorkloadName[];
  /** Default: none; then the run proves that the system works, not that it survives. */
  readonly nemesis?: Nemesis;
  readonly seed: number;
  /** How long faults are injected; set-up and final reads come on top. */
  readonly timeLimitSeconds: number;
  /** @internal Set if the run goes on beyond `timeLimitSeconds` until its goals are met. */
  readonly isOpenEnded?: boolean;
  /** How many nodes may be down or cut off while the system still takes writes. Default: it promises nothing. */
  readonly tolerates?: number;
  /** The share of the operations that must succeed, from 0 to 1. Default: it promises nothing. */
  readonly availability?: number;
  /** @internal */
  readonly stricterThan?: RunStart['stricterThan'];
  /** Client processes. */
  readonly concurrency: number;
  /** Operations per second, all processes together. */
  readonly ratePerSecond: number;
  /** The timeout of an operation. Default 2000. */
  readonly operationTimeoutMs?: number;
  /** With fewer successful operations the verdict is `unknown`. Default: a quarter of those planned. */
  readonly minOperations?: number;
  /** The rules that the system does not promise to keep. The verdict names them. Default: none. */
  readonly waive?: readonly Rule[];
  /** Makes a run inconclusive if the runner had to assume what the test does not declare. Default false. */
  readonly strict?: boolean;
  /** How many keys are in use at a time. Default 8. */
  readonly keys?: number;
  /** Whether the nodes log Raft events; if so, a run without any is inconclusive. Default true. */
  readonly hasRaftLogs?: boolean;
  /** How long the workload continues without faults after the last heal, at the least. Default 3000. */
  readonly quietMs?: number;
  /**
   * The time within which a leader must be elected and every node must answer: at the start, and after the
   * last heal, when the system must also take writes again. A client's `setup` and the initial and final operations are retried as long. Default 30,000.
   */
  readonly startTimeoutMs?: number;
  /**
   * The deadline of `finalCheck`, of each call of the environment and the system, and of a nemesis once its signal is aborted.
   * `makeEnvironment`, which may build an image, gets twelve times as long. Default 60,000.
   */
  readonly callTimeoutMs?: number;
  /**
   * Called after the nodes have stopped. Returns further problems as sentences; a run with any is not valid.
   */
  readonly finalCheck?: () => Promise<readonly string[]>;
}
