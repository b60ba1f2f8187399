import { ChaosError } from '../../../../errors.ts';
import { hasStatus } from '../../../environment/ask-status.ts';
import type { SystemUnderTest } from '../../../environment/system.ts';
import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { awaitLeader, idsOf, leaderTitle, targetsOf } from '../../interface/nodes.ts';
import { isolate } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

const IS_SPARED = 'the role of the leader is not among faultRoles';

export function whyNoLeader({ name, leadership }: SystemUnderTest): string | undefined {
  if (leadership !== 'none') return undefined;
  return `${name} has no leader that the runner knows of; the system's \`status\` can name one`;
}

/** Separates the leader or primary from all others. */
export const partitionLeader: Fault<TargetPlan, PartitionState> = {
  ...PARTITION,
  name: 'partition-leader',
  effects: ['cuts-links', 'isolates'],
  reach: 'leader',
  unsupported: (environment) => {
    const { system, nodes } = environment;
    if (system.leadership === 'none') return whyNoLeader(system);
    const candidates =
      system.hasStatus === false ? nodes.slice(0, 1) : nodes.filter((node) => hasStatus(system, node));
    return candidates.every(({ suffersFaults }) => suffersFaults === false)
      ? IS_SPARED
      : PARTITION.unsupported(environment);
  },
  plan: (context) => ({ target: context.target(1) }),
  prepare: async (_, context) => {
    const { environment } = context;
    const leader = await awaitLeader(context);
    if (!targetsOf(environment).includes(leader)) throw new ChaosError('fault_refused', IS_SPARED);
    const description = `${leaderTitle(environment)} ${leader} separated from all others`;
    return { nodes: [leader], description, links: isolate(idsOf(environment), [leader]), leader };
  },
};
