import { guessesLeader } from '../../../environment/ask-status.ts';
import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { idsOf } from '../../interface/nodes.ts';
import { isolate } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

/** Separates a node from all others: a follower, unless a goal of the run asks for another. */
export const partitionOne: Fault<TargetPlan, PartitionState> = {
  ...PARTITION,
  name: 'partition-one',
  effects: ['cuts-links', 'isolates'],
  plan: (context) => ({ target: { ...context.target(0), prefer: 'follower' } }),
  prepare: async ({ target }, context) => {
    const { node, note } = await context.choose(target);
    const links = isolate(idsOf(context.environment), [node]);
    // A known leader has a kind of its own, `partition-leader`.
    const who = guessesLeader(context.environment) ? `${node}${note}` : node;
    return { nodes: [node], description: `${who} separated from all others`, links };
  },
};
