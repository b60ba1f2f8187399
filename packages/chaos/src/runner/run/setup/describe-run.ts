import { definedOf } from '../../../util/defined-of.ts';
import type { Environment } from '../../environment/environment.ts';
import { versionedNodes } from '../../environment/versions.ts';
import type { RunStart } from '../../history/run-notes.ts';
import { DEFAULT_READS } from '../../history/writes.ts';
import type { Policy } from '../../nemesis/interface/policy.ts';
import { builtInOptions, declaresRefusals, hasOwnGenerator } from '../../workloads/built-in.ts';
import type { Workload } from '../../workloads/workload.ts';
import type { Experiment } from './experiment.ts';

/** The contents of the first note of a history. With it, the verdict can be derived from nothing but the history. */
export function describeRun(
  experiment: Experiment,
  environment: Environment,
  workload: Workload,
  recoveryMs: number,
  { depth, choosesDuration, isBrief }: Policy,
): RunStart {
  const { nodes, waive = [], tolerates, availability, stricterThan } = experiment;
  const spared = environment.nodes.filter(({ suffersFaults }) => suffersFaults === false);
  const { name, reads = DEFAULT_READS, refusals = {} } = workload;
  const options = builtInOptions(workload);
  return {
    workload: name,
    ...(options === undefined ? {} : { options }),
    reads,
    refusals,
    ...(declaresRefusals(workload) && { hasAllRefusals: true }),
    hasOwnGenerator: hasOwnGenerator(workload),
    nodes,
    ...(environment.system.members === undefined && { hasFixedMembers: true }),
    ...(spared.length > 0 && { spared: spared.map(({ id }) => id) }),
    ...definedOf({ tolerates, availability, stricterThan, depth }),
    ...(depth !== undefined && !choosesDuration && { isTimeLimited: true }),
    ...(isBrief && { isBrief }),
    ...(versionedNodes(environment).length > 0 && {
      upgrade: experiment.rollback === true ? 'and back' : 'one way',
    }),
    demandsService: true,
    leadership: environment.system.leadership ?? 'elected',
    electionTimeoutMs: environment.system.electionTimeoutMs,
    recoveryMs,
    waived: [...new Set(waive)],
    ...(experiment.strict !== false && { strict: true }),
  };
}
