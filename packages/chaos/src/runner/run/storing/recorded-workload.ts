import type { IsolationLevel } from '@seaworthy/porcupine';

import { ChaosError } from '../../../errors.ts';
import type { ExperimentRecord } from '../../verdict/results.ts';
import { builtInFinal, builtInOptions } from '../../workloads/built-in.ts';
import { builtInWorkload } from '../../workloads/resolve-workload.ts';
import { isolationWorkloadNames } from '../../workloads/workload-names.ts';
import { defineWorkload, type Workload, type WorkloadDefinition } from '../../workloads/workload.ts';
import { workloads } from '../../workloads/workloads.ts';

type WorkloadFields = Pick<ExperimentRecord, 'model' | 'workloadOptions' | 'isOwnWorkload'>;

/** What `experiment.json` says of a workload, so that {@link workloadOfRecord} finds it again. */
export function recordOfWorkload(workload: Workload | undefined): WorkloadFields {
  const model = workload?.storeModel ?? 'kv';
  if (workload === undefined) return { model };
  const workloadOptions = builtInOptions(workload);
  return workloadOptions === undefined ? { model, isOwnWorkload: true } : { model, workloadOptions };
}

/** The workload with the checker for another isolation level. `source` names the option in a `bad_arguments` error. */
export function atIsolation(workload: Workload, isolation: IsolationLevel, source: string): Workload {
  const { name } = workload;
  const known =
    isolationWorkloadNames().includes(name) || workload.isolation !== undefined
      ? builtInOptions(workload)
      : undefined;
  if (known === undefined)
    throw new ChaosError(
      'bad_arguments',
      `${source}: requires one of the built-in workloads ${isolationWorkloadNames().join(', ')}, with its checker unchanged`,
    );
  const options = { ...known, isolation };
  const { checker, rules = [], final } = builtInWorkload(name, options) as Workload;
  // Replace the built-in final reads too, because how long they are repeated depends on the durability check at this
  // level.
  const hasOwnFinal = workload.final !== builtInFinal(workload);
  return {
    ...workload,
    isolation,
    options,
    checker,
    rules,
    ...(hasOwnFinal || final === undefined ? {} : { final }),
  };
}

/** The workload whose checkers judge a stored run. Throws `bad_arguments` unless it is built in or `given`. */
export function workloadOfRecord(record: ExperimentRecord, given: WorkloadDefinition | undefined): Workload {
  const { workload: name, workloadOptions, isOwnWorkload, model } = record;
  if (given !== undefined) {
    const workload = defineWorkload(given);
    if (workload.name === name) return workload;
    throw new ChaosError(
      'bad_arguments',
      `workload: expected ${name}, which this run used, found ${given.name}`,
    );
  }
  if (isOwnWorkload !== true && workloadOptions === undefined) return workloads[model]();
  const builtIn = isOwnWorkload === true ? undefined : builtInWorkload(name, workloadOptions);
  if (builtIn !== undefined) return builtIn;
  throw new ChaosError(
    'bad_arguments',
    `the workload ${name} is not built in, so this run cannot be checked from its folder alone; pass its test file as --test, or the workload as in analyzeRun(folder, { workload })`,
  );
}
