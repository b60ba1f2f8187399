import { hasEffect, membershipOf } from '../../history/fault-record.ts';
import type { ExperimentRecord } from '../../verdict/results.ts';
import type { FaultWindow } from '../data.ts';

export interface Absence {
  readonly from: number;
  readonly to: number;
}

/** All nodes of the run, in the order of their creation. */
export function everyNode({ nodes, laterNodes = [] }: ExperimentRecord): readonly string[] {
  return [...nodes, ...laterNodes];
}

/** The periods in which no node of this name was a member, derived from the membership faults. */
export function absencesOf(
  node: string,
  experiment: ExperimentRecord,
  faults: readonly FaultWindow[],
  end: number,
): readonly Absence[] {
  const absences: Absence[] = [];
  let since = experiment.nodes.includes(node) ? undefined : 0;
  const come = (time: number): void => {
    if (since !== undefined) absences.push({ from: since, to: time });
    since = undefined;
  };
  for (const fault of faults) {
    if (!fault.nodes.includes(node) || !hasEffect(fault, 'changes-members')) continue;
    const { during, after } = membershipOf(fault, node);
    if (during) come(fault.from);
    else since ??= fault.from;
    if (fault.to === null) continue;
    if (after) come(fault.to);
    else since ??= fault.to;
  }
  come(end);
  return absences;
}
