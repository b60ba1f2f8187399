import type { Fault } from '../fault.ts';
import { halves } from '../grudge.ts';
import { PARTITION, type PartitionState } from '../partition.ts';
import { orderNodes } from '../roles.ts';
import { shuffle } from '../shuffle.ts';

/** Separates a minority from the other nodes. */
export const partitionHalves: Fault<{ readonly order: readonly string[] }, PartitionState> = {
  ...PARTITION,
  name: 'partition-halves',
  plan: ({ nodes, random }) => ({ order: shuffle(nodes, random) }),
  prepare: (plan, { environment }) => {
    const order = orderNodes(plan.order, environment);
    const minority = order.slice(0, Math.floor(order.length / 2));
    const description = `${minority.join(', ')} separated from ${order.slice(minority.length).join(', ')}`;
    return { nodes: minority, description, links: halves(order) };
  },
};
