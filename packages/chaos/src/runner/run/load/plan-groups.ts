// A run is a list of groups, each with a workload, client processes and a rate. The first group is the main one.
// `extraWorkloads` adds one for transactions, and the system may supply one of its own.
import { besideTransactions } from '../../workloads/beside-transactions.ts';
import { resolveWorkload } from '../../workloads/resolve-workload.ts';
import type { Workload } from '../../workloads/workload.ts';
import { workloads } from '../../workloads/workloads.ts';
import type { Experiment } from '../setup/experiment.ts';
import type { Group } from './workload-runner.ts';

/** The processes of `list-append` beside another workload, and their share of its rate. */
const TRANSACTIONS = { processes: 6, share: 1 / 5 };

export type Groups = readonly [main: Group & { readonly workload: Workload }, ...extra: Group[]];

/** The group for the workloads of an experiment that are not built in, and which a particular system defines. */
export interface SystemGroup extends Group {
  /** The share of the planned operations that must succeed, if not the default. */
  readonly minShare?: number;
}

/** Assigns the workloads of an experiment to client processes. */
export function planGroups(experiment: Experiment, ofSystem: SystemGroup | undefined): Groups {
  const { keys, concurrency, ratePerSecond } = experiment;
  const workload = resolveWorkload(experiment);
  const transactions = besideTransactions(experiment.extraWorkloads);
  return [
    // If only the system's group runs, the history names `kv` as its workload, which no process performs.
    workload === undefined
      ? { workload: workloads.kv(), processes: 0, ratePerSecond: 0 }
      : { workload, keys, processes: concurrency, ratePerSecond },
    ...(ofSystem === undefined ? [] : [ofSystem]),
    ...(transactions === undefined ? [] : [transactionGroup(transactions, ratePerSecond)]),
  ];
}

function transactionGroup(workload: Workload, mainRate: number): Group {
  const { processes, share } = TRANSACTIONS;
  return { workload, processes, ratePerSecond: share * mainRate, isBeside: true };
}
