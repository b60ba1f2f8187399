import type { Fault, TargetPlan } from '../fault.ts';
import { isolate } from '../grudge.ts';
import { PARTITION, type PartitionState } from '../partition.ts';
import { awaitLeader, idsOf, leaderTitle } from '../roles.ts';

/** Separates the leader or primary from all others. */
export const partitionLeader: Fault<TargetPlan, PartitionState> = {
  ...PARTITION,
  name: 'partition-leader',
  unsupported: (environment) =>
    environment.system.leadership === 'none'
      ? `${environment.system.name} has no leader that the runner knows of; the system's \`status\` can name one`
      : PARTITION.unsupported(environment),
  plan: (context) => ({ target: context.target(1) }),
  prepare: async (_, context) => {
    const { environment } = context;
    const leader = await awaitLeader(context);
    const description = `${leaderTitle(environment)} ${leader} separated from all others`;
    return { nodes: [leader], description, links: isolate(idsOf(environment), [leader]), leader };
  },
};
