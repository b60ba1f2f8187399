// An experiment that was copied from another with `...` may have a field under both its current and its former name.
// Neither value is then silently dropped.
import { definedOf } from '../../util/defined-of.ts';
import { warn } from '../../util/unknown-names.ts';
import type { ExtraWorkloadName } from '../workloads/workload-names.ts';

interface RenamedFields {
  readonly extraWorkloads?: readonly ExtraWorkloadName[];
  readonly besides?: readonly ExtraWorkloadName[];
  readonly startTimeoutMs?: number;
  readonly leaderTimeoutMs?: number;
}

/** Returns the experiment with the values of its deprecated fields copied to the fields that have replaced them. */
export function upgradeExperiment<Experiment extends RenamedFields>(experiment: Experiment): Experiment {
  if (experiment.besides === undefined && experiment.leaderTimeoutMs === undefined) return experiment;
  const { startTimeoutMs, leaderTimeoutMs = startTimeoutMs } = experiment;
  if (startTimeoutMs !== undefined && leaderTimeoutMs !== startTimeoutMs)
    warn(
      'the experiment has both startTimeoutMs and its former name leaderTimeoutMs; leaderTimeoutMs is used',
    );
  const extraWorkloads = extraWorkloadsOf(experiment);
  return { ...experiment, ...definedOf({ extraWorkloads, startTimeoutMs: leaderTimeoutMs }) };
}

export function extraWorkloadsOf({
  extraWorkloads,
  besides,
}: RenamedFields): readonly ExtraWorkloadName[] | undefined {
  if (extraWorkloads === undefined || besides === undefined) return extraWorkloads ?? besides;
  return [...new Set([...extraWorkloads, ...besides])];
}
