import { pollRoles } from '../../../environment/role-poller.ts';
import type { Fault } from '../../interface/fault.ts';
import { orderNodes } from '../../interface/nodes.ts';
import { shuffle } from '../../interface/shuffle.ts';
import { majoritiesRing } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

interface RingPlan {
  readonly order: readonly string[];
  /**
   * If set, the leader is never the middle node of three. The middle node keeps all its links, so the other nodes might
   * not notice the cut if it were the leader.
   */
  readonly hitsLeader?: boolean;
}

/** Every node sees a majority, but no two see the same one. */
export const partitionMajoritiesRing: Fault<RingPlan, PartitionState> = {
  ...PARTITION,
  name: 'partition-majorities-ring',
  minNodes: 3,
  plan: ({ nodes, random }) => ({ order: shuffle(nodes, random) }),
  adapt: (plan) => ({ ...plan, hitsLeader: true }),
  prepare: async (plan, context) => {
    const { environment } = context;
    const order = orderNodes(plan.order, environment);
    if (
      plan.hitsLeader === true &&
      order.length === 3 &&
      (await pollRoles(environment)).leader?.node === order[1]
    )
      order.push(...order.splice(0, 1));
    const description = `every node sees a different majority: ${order.join(' – ')}`;
    return { nodes: order, description, links: majoritiesRing(order) };
  },
};
