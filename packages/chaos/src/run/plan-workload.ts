import { KeysWorkload } from '../workload/keys/keys-workload.ts';
import { KEY_WORKLOAD_NAMES, makeWorkload } from '../workload/make-workload.ts';
import type { KeysWorkloadName, KeyWorkloadName } from '../workload/workload.ts';
import type { Experiment } from './experiment.ts';
import type { WorkloadRunnerOptions } from './workload-runner.ts';

/** Processes for each workload that runs beside another one. */
const BESIDES: Readonly<Record<KeysWorkloadName, number>> = { txn: 2, watch: 1, lease: 1, lock: 2 };
/** Operations per second of each. */
const RATE = 6;

/** Assigns the workloads of an experiment to client processes. */
export function planWorkload({
  workload,
  besides = [],
  seed,
  keys,
  concurrency,
  ratePerSecond,
}: Pick<Experiment, 'workload' | 'besides' | 'seed' | 'keys' | 'concurrency' | 'ratePerSecond'>): Pick<
  WorkloadRunnerOptions,
  'workload' | 'keys' | 'concurrency'
> {
  const name = KEY_WORKLOAD_NAMES.find((known) => known === workload);
  const options = { seed, ...(keys === undefined ? {} : { keys }) };
  const main = makeWorkload(name ?? 'kv', options);
  if (name !== undefined && besides.length === 0) return { workload: main, concurrency };
  const roles =
    name === undefined
      ? rolesOf(workload as Exclude<typeof workload, KeyWorkloadName>, concurrency)
      : besides.flatMap((beside) => Array.from({ length: BESIDES[beside] }, () => beside));
  // The first process watches all keys; its events are the change log that the other processes are checked
  // against.
  const all = ['watch', ...roles] as const;
  const first = name === undefined ? 0 : concurrency;
  return {
    workload: main,
    concurrency: first,
    keys: {
      workload: new KeysWorkload({ ...options, roles: all, first }),
      processes: all.length,
      ratePerSecond: name === undefined ? ratePerSecond : all.length * RATE,
    },
  };
}

/** The watch workload needs writers, so every second process runs transactions. */
function rolesOf(workload: KeysWorkloadName, concurrency: number): readonly KeysWorkloadName[] {
  return Array.from({ length: concurrency }, (_, position) =>
    workload === 'watch' && position % 2 === 1 ? 'txn' : workload,
  );
}
