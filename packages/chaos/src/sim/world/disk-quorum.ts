import type { Configuration, NodeId } from '@seaworthy/core';

import type { SimulatedNode } from './simulated-node.ts';

/** A configuration that somebody goes by, or went by at last. */
export interface KnownConfiguration {
  readonly configuration: Configuration;
  readonly index: number;
  readonly isCommitted: boolean;
}

/**
 * Whether a majority of the voters would still have their disks if `losing` lost theirs: as many as a cluster needs that goes on.
 * Counts by every configuration that may be, or come to be, in effect; `founders` vote where nobody knows one yet.
 */
export function canLose(
  nodes: readonly SimulatedNode[],
  founders: readonly NodeId[],
  losing: ReadonlySet<SimulatedNode>,
): boolean {
  const intact = new Set<string>(
    nodes.filter((node) => node.hasIntactDisk && !losing.has(node)).map((node) => node.id),
  );
  const known = nodes.flatMap(({ configuration }) => configuration ?? []);
  const decided = Math.max(0, ...known.filter(({ isCommitted }) => isCommitted).map(({ index }) => index));
  const halves = known
    .filter(({ index }) => index >= decided)
    .flatMap(({ configuration: { voters, outgoing, target } }) => [voters, outgoing, target?.voters ?? []])
    .filter((half) => half.length > 0);
  return (halves.length === 0 ? [founders] : halves).every(
    (half) => half.filter((id) => intact.has(id)).length * 2 > half.length,
  );
}
