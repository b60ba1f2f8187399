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
  for (const { kind, nodes, from, to, measured } of faults) {
    if (!nodes.includes(node)) continue;
    const leaves = kind === 'member-remove' || (kind === 'member-replace' && nodes[0] === node);
    if (leaves) since ??= from;
    else if (kind.startsWith('member-')) come(from);
    if (to === null) continue;
    if (kind === 'member-remove') come(to);
    if (kind === 'member-add' && measured?.['stays'] === false) since ??= to;
  }
  come(end);
  return absences;
}
