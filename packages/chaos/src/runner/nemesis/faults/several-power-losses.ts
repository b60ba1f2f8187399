// Several nodes lose power at the same moment: only what was synced, or is on another node, survives.
import { POWER_CUT, type PowerCutState } from '../disk/power-cut.ts';
import type { Fault } from '../fault.ts';
import { awaitAnswers } from '../roles.ts';
import { shareOfNodes, type Share, type SharePlan, type Victims } from '../victims.ts';

export const powerLossAll: Fault<object, PowerCutState> = atOnce('power-loss-all', {
  plan: () => ({}),
  prepare: (_, { environment }) => ({
    nodes: environment.nodes.map(({ id }) => id),
    description: 'all nodes lose power',
  }),
});

export function powerLossOn(share: Share): Fault<SharePlan, PowerCutState> {
  return atOnce(`power-loss-${share}`, shareOfNodes(share, 'loses power'));
}

function atOnce<Plan extends object>(name: string, victims: Victims<Plan>): Fault<Plan, PowerCutState> {
  return {
    ...POWER_CUT,
    ...victims,
    name,
    occupies: ['*'],
    colour: '#53247a',
    isSlow: true,
    leftOver: (_, context) => awaitAnswers(context),
  };
}
