import type { MakeClient } from '../../clients/client.ts';
import type { Client } from '../../clients/connection.ts';
import type { Environment, EnvironmentOptions } from '../../environment/environment.ts';
import type { Rule, RunStart } from '../../history/run-notes.ts';
import type { Nemesis, Outline } from '../../nemesis/interface/nemesis.ts';
import type { ExtraWorkloadName, WorkloadName } from '../../workloads/workload-names.ts';
import type { WorkloadDefinition } from '../../workloads/workload.ts';

/** Everything about a run. */
export interface Experiment {
  /** The name of the folder for the experiment's runs. It may contain letters, digits, dots and dashes. */
  readonly name: string;
  /** The ids of the nodes, such as `n1`. */
  readonly nodes: readonly string[];
  /**
   * Creates the environment in which the cluster runs; starts nothing yet. The runner's own environments first pass
   * their outline to `checkOutline`, so that a test is refused before its images are built.
   */
  readonly makeEnvironment: (
    options: Omit<EnvironmentOptions, 'system'>,
    checkOutline?: (outline: Outline) => void,
  ) => Promise<Environment>;
  /** Connects a client process to its node. Give exactly one of `client` and `makeClient`. */
  readonly client?: Client;
  /** Makes a client that decides for itself which node to use, for `kv`, `register`, transactions and ordered keys. */
  readonly makeClient?: MakeClient;
  readonly workload: WorkloadName | WorkloadDefinition;
  /**
   * Workloads that a few extra processes run. The client needs the method `call` for the workloads of ordered keys, and
   * `transact` for `list-append`, which is checked as strict serializable. Default: none.
   */
  readonly extraWorkloads?: readonly ExtraWorkloadName[];
  /** Default: none. A run without a nemesis shows only that the system works, and not that it survives faults. */
  readonly nemesis?: Nemesis;
  /** Once every node runs the second of the system's `versions`, the run takes them back to the first. Default false. */
  readonly rollback?: boolean;
  readonly seed: number;
  /** How long faults are injected. The set-up and the final reads take additional time. */
  readonly timeLimitSeconds: number;
  /** @internal Set if the run continues beyond `timeLimitSeconds` until its goals are met. */
  readonly isOpenEnded?: boolean;
  /**
   * How many nodes may be down or cut off while the system still accepts writes. By default, the system makes no such
   * promise.
   */
  readonly tolerates?: number;
  /** The share of the operations that must succeed, from 0 to 1. By default, the system makes no such promise. */
  readonly availability?: number;
  /** @internal */
  readonly stricterThan?: RunStart['stricterThan'];
  /** Client processes. */
  readonly concurrency: number;
  /** Operations per second, all processes together. */
  readonly ratePerSecond: number;
  /** The timeout of an operation. Default 2000. */
  readonly operationTimeoutMs?: number;
  /** With fewer successful operations, the verdict is `unknown`. Default: a quarter of the planned operations. */
  readonly minOperations?: number;
  /** The rules that the system does not promise to keep. The verdict names them. Default: none. */
  readonly waive?: readonly Rule[];
  /** Default true. If false, a run that is inconclusive only because of an open question is valid, and lists it. */
  readonly strict?: boolean;
  /** How many keys are in use at a time. Default 8. */
  readonly keys?: number;
  /** Whether the nodes log Raft events; if so, a run without any is inconclusive. Default true. */
  readonly hasRaftLogs?: boolean;
  /** The minimum time for which the workload continues without faults after the last heal. Default 3000. */
  readonly quietMs?: number;
  /**
   * The time within which a leader must be elected and every node must answer. It applies at the start, and again after
   * the last heal, when the system must also accept writes again. A client's `setup` and the initial and final
   * operations are retried for the same length of time. Default 30,000.
   */
  readonly startTimeoutMs?: number;
  /**
   * The deadline of `finalCheck`, of each call of the environment and the system, and of a nemesis once its signal is aborted.
   * `makeEnvironment`, which may build an image, gets twelve times as long. Default 60,000.
   */
  readonly callTimeoutMs?: number;
  /**
   * Called after the nodes have stopped. Returns further problems as sentences. If it returns any, the run is not
   * valid.
   */
  readonly finalCheck?: () => Promise<readonly string[]>;
}
