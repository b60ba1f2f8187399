import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { idsOf, orderNodes, peersOf } from '../../interface/nodes.ts';
import { shuffle } from '../../interface/shuffle.ts';
import { isolate } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

/** Separates a minority of each role from the other nodes. */
export const partitionHalves: Fault<
  { readonly order: readonly string[] } & Partial<TargetPlan>,
  PartitionState
> = {
  ...PARTITION,
  name: 'partition-halves',
  effects: ['cuts-links', 'isolates'],
  reach: 'minority',
  plan: ({ nodes, random }) => ({ order: shuffle(nodes, random) }),
  prepare: async (plan, context) => {
    const { environment } = context;
    const first = plan.target === undefined ? [] : [(await context.choose(plan.target)).node];
    const order = orderNodes([...new Set([...first, ...plan.order])], environment);
    const firstHalves = order.filter((node) => {
      const peers = order.filter((other) => peersOf(environment, node).includes(other));
      return peers.indexOf(node) < Math.floor(peers.length / 2);
    });
    const minority = firstHalves.length > 0 ? firstHalves : order.slice(0, 1);
    const rest = [...new Set([...order, ...idsOf(environment)])].filter((node) => !minority.includes(node));
    const description = `${minority.join(', ')} separated from ${rest.join(', ')}`;
    return { nodes: minority, description, links: isolate(rest, minority) };
  },
};
