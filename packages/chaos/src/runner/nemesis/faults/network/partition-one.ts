import { guessesLeader } from '../../../environment/ask-status.ts';
import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { idsOf } from '../../interface/nodes.ts';
import { isolate } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

/** Separates one node from all others. It chooses a follower, unless a goal of the run asks for a different node. */
export const partitionOne: Fault<TargetPlan, PartitionState> = {
  ...PARTITION,
  name: 'partition-one',
  effects: ['cuts-links', 'isolates'],
  plan: (context) => ({ target: { ...context.target(0), prefer: 'follower' } }),
  prepare: async ({ target }, context) => {
    const { node, note } = await context.choose(target);
    const links = isolate(idsOf(context.environment), [node]);
    // Only a guessed leader is mentioned in the description, because the isolation of a known leader is a separate kind
    // of fault, `partition-leader`.
    const who = guessesLeader(context.environment) ? `${node}${note}` : node;
    return { nodes: [node], description: `${who} separated from all others`, links };
  },
};
