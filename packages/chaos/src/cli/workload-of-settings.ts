import { ChaosError } from '../errors.ts';
import { atIsolation } from '../runner/run/storing/recorded-workload.ts';
import { builtInWorkload } from '../runner/workloads/resolve-workload.ts';
import { consistencyWorkloadNames } from '../runner/workloads/workload-names.ts';
import { defineWorkload, type Workload, type WorkloadDefinition } from '../runner/workloads/workload.ts';
import { workloads, type BuiltInWorkloadName } from '../runner/workloads/workloads.ts';
import type { RunSettings } from './options.ts';

/** The test's own workload after `--workload`, `--consistency` and `--isolation` have been applied to it. */
export function workloadOfSettings<Name extends string = never>(
  { workload: named, consistency, isolation }: RunSettings,
  own?: Name | WorkloadDefinition,
): Name | BuiltInWorkloadName | Workload | undefined {
  const workload =
    (named as BuiltInWorkloadName | undefined) ?? (typeof own === 'object' ? defineWorkload(own) : own);
  if (consistency === undefined && isolation !== undefined) {
    const found = typeof workload === 'string' ? builtInWorkload(workload) : workload;
    return atIsolation(found ?? workloads.kv(), isolation, '--isolation');
  }
  if (consistency === undefined) return workload;
  const names = consistencyWorkloadNames();
  if (isolation === undefined && typeof workload === 'string' && names.includes(workload))
    return builtInWorkload(workload, { consistency });
  throw new ChaosError(
    'bad_arguments',
    `--consistency: requires --workload ${names.join(', ')}${isolation === undefined ? '' : ', and no --isolation'}`,
  );
}
