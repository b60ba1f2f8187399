import { KeysWorkload } from '../workloads/ordered-keys/keys-workload.ts';
import { resolveWorkload } from '../workloads/resolve-workload.ts';
import type { KeysWorkloadName } from '../workloads/workload.ts';
import { workloads } from '../workloads/workloads.ts';
import { besideTransactions } from '../workloads/beside-transactions.ts';
import type { Experiment } from './experiment.ts';
import type { WorkloadRunnerOptions } from './workload-runner.ts';

/** Processes for each workload that runs beside another one. */
const BESIDES: Readonly<Record<KeysWorkloadName, number>> = { txn: 2, watch: 1, lease: 1, lock: 2 };
/** Operations per second of each. */
const RATE = 6;
/** The processes of `list-append` beside another workload, and their share of its rate. */
const TRANSACTIONS = { processes: 6, share: 1 / 5 };

/** Assigns the workloads of an experiment to client processes. */
export function planWorkload(
  experiment: Pick<
    Experiment,
    'workload' | 'client' | 'besides' | 'seed' | 'keys' | 'concurrency' | 'ratePerSecond'
  >,
): Pick<WorkloadRunnerOptions, 'workload' | 'keys' | 'transactions' | 'keyCount' | 'concurrency'> {
  const { workload, seed, keys, concurrency, ratePerSecond } = experiment;
  const besides = experiment.besides?.filter((name) => name !== 'list-append') ?? [];
  const beside = besideTransactions(experiment.besides);
  const transactions = beside && {
    workload: beside,
    processes: TRANSACTIONS.processes,
    ratePerSecond: TRANSACTIONS.share * ratePerSecond,
  };
  const main = resolveWorkload(experiment);
  const options = { seed, ...(keys === undefined ? {} : { keys }) };
  if (main !== undefined && besides.length === 0)
    return { workload: main, keyCount: keys, concurrency, transactions };
  const roles =
    main === undefined
      ? rolesOf(workload as KeysWorkloadName, concurrency)
      : besides.flatMap((beside) => Array.from({ length: BESIDES[beside] }, () => beside));
  // The first process watches all keys; its events are the change log that the other processes are checked
  // against.
  const all = ['watch', ...roles] as const;
  const first = main === undefined ? 0 : concurrency;
  return {
    workload: main ?? workloads.kv(),
    keyCount: keys,
    concurrency: first,
    transactions,
    keys: {
      workload: new KeysWorkload({ ...options, roles: all, first }),
      processes: all.length,
      ratePerSecond: main === undefined ? ratePerSecond : all.length * RATE,
    },
  };
}

/** The watch workload needs writers, so every second process runs transactions. */
function rolesOf(workload: KeysWorkloadName, concurrency: number): readonly KeysWorkloadName[] {
  return Array.from({ length: concurrency }, (_, position) =>
    workload === 'watch' && position % 2 === 1 ? 'txn' : workload,
  );
}
