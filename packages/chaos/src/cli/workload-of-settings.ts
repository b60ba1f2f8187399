import { ChaosError } from '../errors.ts';
import type { TestDefinition } from '../test-file/test-definition.ts';
import { builtInWorkload } from '../workload/resolve-workload.ts';
import type { BuiltInWorkloadName } from '../workload/workload.ts';
import type { RunSettings } from './options.ts';

const WITH_CONSISTENCY = ['set', 'queue', 'counter'];

/** The workload that `--workload` and `--consistency` make of a test's own. */
export function workloadOfSettings(
  { workload: named, consistency }: RunSettings,
  own?: TestDefinition['workload'],
): TestDefinition['workload'] | undefined {
  const workload = (named as BuiltInWorkloadName | undefined) ?? own;
  if (consistency === undefined) return workload;
  if (typeof workload === 'string' && WITH_CONSISTENCY.includes(workload))
    return builtInWorkload(workload, { consistency });
  throw new ChaosError('bad_arguments', `--consistency: requires --workload ${WITH_CONSISTENCY.join(', ')}`);
}
