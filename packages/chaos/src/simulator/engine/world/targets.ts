import type { SeededRandom } from '@seaworthy/core/testing';

import type { Target } from '../plan.ts';
import type { SimulatedNode } from './simulated-node.ts';

/** The state from which a target is resolved. */
interface TargetContext<Node extends SimulatedNode> {
  readonly nodes: readonly Node[];
  readonly random: SeededRandom;
  /** The node that reached the current fault's trigger point. */
  readonly triggerNode: Node | null;
}

/** Resolves `target` to a node. */
export function findNode<Node extends SimulatedNode>(
  target: Target,
  { nodes, random, triggerNode }: TargetContext<Node>,
): Node | undefined {
  if (typeof target === 'number') return nodes[target - 1];
  const up = nodes.filter((node) => node.state === 'up');
  const status = (node: SimulatedNode): { role: string; term: number; last: number } | undefined =>
    node.process?.node?.status();
  const leaders = up.filter((node) => status(node)?.role === 'leader');
  leaders.sort((a, b) => (status(b)?.term ?? 0) - (status(a)?.term ?? 0));
  const others = up.filter((node) => node !== leaders[0]);
  switch (target) {
    case 'leader':
      return leaders[0];
    case 'follower':
      return others[random.below(Math.max(1, others.length))];
    case 'lagging':
      return [...others].sort((a, b) => (status(a)?.last ?? 0) - (status(b)?.last ?? 0))[0];
    case 'here':
      return triggerNode ?? up[random.below(Math.max(1, up.length))];
    case 'random':
      return up[random.below(Math.max(1, up.length))];
    case 'newcomers':
      return addedNodesOf(nodes)[0];
  }
}

/** Resolves `target` to nodes; only `newcomers` can mean several. */
export function findNodes(target: Target, context: TargetContext<SimulatedNode>): readonly SimulatedNode[] {
  return target === 'newcomers' ? addedNodesOf(context.nodes) : [findNode(target, context) ?? []].flat();
}

/** The nodes that a pending joint configuration makes voters. */
function addedNodesOf<Node extends SimulatedNode>(nodes: readonly Node[]): readonly Node[] {
  const known = nodes.flatMap(({ configuration }) => configuration ?? []);
  const [newest] = known.sort((a, b) => b.index - a.index);
  const { voters = [], outgoing = [] } = newest?.configuration ?? {};
  if (outgoing.length === 0) return [];
  return nodes.filter(({ id }) => voters.includes(id) && !outgoing.includes(id));
}
