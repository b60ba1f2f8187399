import { pollRoles } from '../../../environment/role-poller.ts';
import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { lacking } from '../../interface/lacking.ts';
import { idsOf, leaderTitle } from '../../interface/nodes.ts';
import { oneWay, type OneWay } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

/** A node, the leader if there is one, can send but not receive, or the reverse. */
export const partitionOneWay: Fault<TargetPlan & { readonly way: OneWay }, PartitionState> = {
  ...PARTITION,
  name: 'partition-one-way',
  unsupported: (environment) => lacking(environment, 'one-way-partition'),
  plan: (context) => ({ target: context.target(1), way: context.random.fraction() < 0.5 ? 'deaf' : 'mute' }),
  prepare: async ({ target, way }, context) => {
    const { environment } = context;
    const { leadership = 'elected' } = environment.system;
    const { node, note } = await context.choose(target);
    const wantsLeader = note === '' && target.prefer === 'leader' && leadership === 'elected';
    const isVacant = wantsLeader && (await pollRoles(environment)).leader === undefined;
    const who = note === '' ? node : `${leaderTitle(environment)} ${node}`;
    const what = way === 'deaf' ? 'can send but not receive' : 'can receive but not send';
    const description = `${who} ${what}${isVacant ? ' (nobody led)' : ''}`;
    return { nodes: [node], description, links: oneWay(idsOf(environment), node, way) };
  },
};
