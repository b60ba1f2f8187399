import type { SystemGroup } from '../../runner/run/load/plan-groups.ts';
import type { Experiment } from '../../runner/run/setup/experiment.ts';
import { resolveWorkload } from '../../runner/workloads/resolve-workload.ts';
import type { OrderedKeysWorkloadName } from '../../runner/workloads/workload.ts';
import { warn } from '../../util/unknown-names.ts';
import { orderedKeysWorkload } from './ordered-keys-workload.ts';

/** The number of processes that each workload of ordered keys gets when it runs alongside the main workload. */
const EXTRA_PROCESSES: Readonly<Record<OrderedKeysWorkloadName, number>> = {
  txn: 2,
  watch: 1,
  lease: 1,
  lock: 2,
};
/** The operations per second of each of these processes. */
const RATE = 6;
/**
 * The share of the planned lock operations that must succeed. It is low, because lock clients spend most of their time
 * waiting.
 */
const MIN_SHARE_OF_LOCKS = 1 / 40;
/**
 * With more planned operations than this, the run warns that the check will be slow. The workloads that run alongside
 * the main one reach this number in about an hour.
 */
const MANY_OPERATIONS = 160_000;

/** The processes of an experiment that use ordered keys, if there are any. */
export function planOrderedKeys(experiment: Experiment): SystemGroup | undefined {
  const group = resolveWorkload(experiment) === undefined ? soleGroup(experiment) : extraGroup(experiment);
  const planned = (group?.ratePerSecond ?? 0) * experiment.timeLimitSeconds;
  if (planned > MANY_OPERATIONS)
    warn(
      `the ${Math.round(planned)} operations of the workloads txn, watch, lease and lock are checked in memory after the run, which will take a long time; to check a long run in bounded memory, use only the workload kv`,
    );
  return group;
}

function soleGroup({ workload, concurrency, keys, ratePerSecond }: Experiment): SystemGroup {
  const role = roleOf(workload as string);
  const group = { ...groupOf(rolesOf(role, concurrency), keys), ratePerSecond };
  return role === 'lock' ? { ...group, minShare: MIN_SHARE_OF_LOCKS } : group;
}

function extraGroup(experiment: Experiment): SystemGroup | undefined {
  const roles = (experiment.extraWorkloads ?? [])
    .filter((name) => name !== 'list-append')
    .map(roleOf)
    .flatMap((role) => Array.from({ length: EXTRA_PROCESSES[role] }, () => role));
  return roles.length === 0 ? undefined : groupOf(roles, experiment.keys);
}

function groupOf(roles: readonly OrderedKeysWorkloadName[], keys: number | undefined): SystemGroup {
  // The first process watches all keys; its events are the change log that the others are checked against.
  const all = ['watch', ...roles] as const;
  return {
    workload: orderedKeysWorkload(all),
    keys,
    processes: all.length,
    ratePerSecond: all.length * RATE,
  };
}

/** The role that a workload's name stands for. `fenced-lock` is the unambiguous name of `lock`. */
function roleOf(name: string): OrderedKeysWorkloadName {
  return name === 'fenced-lock' ? 'lock' : (name as OrderedKeysWorkloadName);
}

/** The watch workload needs writers, so every second process runs transactions. */
function rolesOf(workload: OrderedKeysWorkloadName, concurrency: number): readonly OrderedKeysWorkloadName[] {
  return Array.from({ length: concurrency }, (_, position) =>
    workload === 'watch' && position % 2 === 1 ? 'txn' : workload,
  );
}
