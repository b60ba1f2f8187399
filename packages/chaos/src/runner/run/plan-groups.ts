// A run is a list of groups, each with a workload, client processes and a rate. The first group is the main one.
// `extraWorkloads` adds one group for ordered keys and one for transactions.
import { extraWorkloadsOf } from '../compat/experiment-fields.ts';
import { besideTransactions } from '../workloads/beside-transactions.ts';
import { orderedKeysWorkload, roleOf } from '../workloads/ordered-keys/ordered-keys-workload.ts';
import { resolveWorkload } from '../workloads/resolve-workload.ts';
import type { OrderedKeysWorkloadName, Workload } from '../workloads/workload.ts';
import { workloads } from '../workloads/workloads.ts';
import type { Experiment } from './experiment.ts';
import type { Group } from './workload-runner.ts';

/** Processes for each workload of ordered keys that runs beside another one. */
const EXTRA_PROCESSES: Readonly<Record<OrderedKeysWorkloadName, number>> = {
  txn: 2,
  watch: 1,
  lease: 1,
  lock: 2,
};
/** Operations per second of each. */
const RATE = 6;
/** The processes of `list-append` beside another workload, and their share of its rate. */
const TRANSACTIONS = { processes: 6, share: 1 / 5 };

export type Groups = readonly [main: Group & { readonly workload: Workload }, ...extra: Group[]];

/** Assigns the workloads of an experiment to client processes. */
export function planGroups(experiment: Experiment): Groups {
  const { keys, concurrency, ratePerSecond } = experiment;
  const workload = resolveWorkload(experiment);
  if (workload === undefined) {
    // The history of ordered keys alone names `kv` as its workload, which no process performs.
    const roles = rolesOf(roleOf(experiment.workload as string), concurrency);
    return [
      { workload: workloads.kv(), processes: 0, ratePerSecond: 0 },
      { ...orderedKeysGroup(roles, keys), ratePerSecond },
    ];
  }
  const extra = extraWorkloadsOf(experiment) ?? [];
  const roles = extra
    .filter((name) => name !== 'list-append')
    .map(roleOf)
    .flatMap((role) => Array.from({ length: EXTRA_PROCESSES[role] }, () => role));
  const transactions = besideTransactions(extra);
  return [
    { workload, keys, processes: concurrency, ratePerSecond },
    ...(roles.length === 0 ? [] : [orderedKeysGroup(roles, keys)]),
    ...(transactions === undefined ? [] : [transactionGroup(transactions, ratePerSecond)]),
  ];
}

/** The operations per second on ordered keys; 0 if no group uses them. */
export function orderedKeysRate(groups: readonly Group[]): number {
  return groups.find(({ workload }) => workload.usesOrderedKeys === true)?.ratePerSecond ?? 0;
}

function orderedKeysGroup(roles: readonly OrderedKeysWorkloadName[], keys: number | undefined): Group {
  // The first process watches all keys; its events are the change log that the others are checked against.
  const all = ['watch', ...roles] as const;
  return {
    workload: orderedKeysWorkload(all),
    keys,
    processes: all.length,
    ratePerSecond: all.length * RATE,
  };
}

function transactionGroup(workload: Workload, mainRate: number): Group {
  const { processes, share } = TRANSACTIONS;
  return { workload, processes, ratePerSecond: share * mainRate, isBeside: true };
}

/** The watch workload needs writers, so every second process runs transactions. */
function rolesOf(workload: OrderedKeysWorkloadName, concurrency: number): readonly OrderedKeysWorkloadName[] {
  return Array.from({ length: concurrency }, (_, position) =>
    workload === 'watch' && position % 2 === 1 ? 'txn' : workload,
  );
}
