// A run consists of groups, each with a workload, client processes and a rate. The first group is the main group.
// `extraWorkloads` adds a group for transactions, and the system may supply a group of its own.
import { besideTransactions } from '../../workloads/beside-transactions.ts';
import { resolveWorkload } from '../../workloads/resolve-workload.ts';
import type { Workload } from '../../workloads/workload.ts';
import { workloads } from '../../workloads/workloads.ts';
import type { Experiment } from '../setup/experiment.ts';
import type { Group } from './workload-runner.ts';

/**
 * When `list-append` runs beside another workload: its number of processes, and its rate as a share of the other
 * workload's rate.
 */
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
    // If only the system's group runs, the main group is a placeholder. The history names `kv` as the workload, but no
    // process performs it.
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
