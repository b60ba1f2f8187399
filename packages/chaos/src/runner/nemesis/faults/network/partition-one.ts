import { guessesLeader } from '../../../environment/ask-status.ts';
import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { idsOf } from '../../interface/nodes.ts';
import { isolate } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

/** Separates one node from all others. The node is a follower, unless the planner aims the fault at another node. */
export const partitionOne: Fault<TargetPlan, PartitionState> = {
  ...PARTITION,
  name: 'partition-one',
  effects: ['cuts-links', 'isolates'],
  plan: (context) => ({ target: { ...context.target(0), prefer: 'follower' } }),
  prepare: async ({ target }, context) => {
    const { node, note } = await context.choose(target);
    const links = isolate(idsOf(context.environment), [node]);
    // `note` says whether the node is the leader. It is shown only if the runner guesses the leader from the nodes'
    // messages. If the system reports its leader, isolating that leader appears under its own name, `partition-leader`.
    const who = guessesLeader(context.environment) ? `${node}${note}` : node;
    return { nodes: [node], description: `${who} separated from all others`, links };
  },
};
