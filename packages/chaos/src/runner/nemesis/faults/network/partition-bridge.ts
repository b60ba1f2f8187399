import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { orderNodes } from '../../interface/nodes.ts';
import { shuffle } from '../../interface/shuffle.ts';
import { halves } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

/** Two halves cannot reach each other, and one node, the bridge, reaches both. */
export const partitionBridge: Fault<TargetPlan & { readonly order: readonly string[] }, PartitionState> = {
  ...PARTITION,
  name: 'partition-bridge',
  minNodes: 3,
  // With the leader as the bridge, nodes that talk only to the leader would notice nothing.
  plan: (context) => ({
    target: { ...context.target(0), prefer: 'follower' },
    order: shuffle(context.nodes, context.random),
  }),
  prepare: async (plan, context) => {
    const { node: bridge } = await context.choose(plan.target);
    const others = orderNodes(plan.order, context.environment).filter((node) => node !== bridge);
    const left = others.slice(0, Math.floor(others.length / 2));
    const description = `${left.join(', ')} separated from ${others.slice(left.length).join(', ')}; ${bridge} reaches all`;
    return { nodes: others, description, links: halves(others) };
  },
};
