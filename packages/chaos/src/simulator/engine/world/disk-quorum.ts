import type { Configuration, NodeId } from '@seaworthy/core';

import type { SimulatedNode } from './simulated-node.ts';

/** The configuration that a node uses, or used last. */
export interface KnownConfiguration {
  readonly configuration: Configuration;
  readonly index: number;
  readonly isCommitted: boolean;
}

/**
 * Whether a majority of the voters would still have intact disks if the nodes in `losing` lost theirs. Checks every
 * configuration that is in effect, or may come into effect. As long as no node has a configuration, the `founders` are
 * the voters.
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
