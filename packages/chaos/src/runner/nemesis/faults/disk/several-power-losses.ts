// Several nodes lose power at the same moment: only what was synced, or is on another node, survives.
import type { Fault } from '../../interface/fault.ts';
import { awaitAnswers } from '../../interface/nodes.ts';
import { allNodes, shareOfNodes, type Share, type SharePlan, type Victims } from '../process/victims.ts';
import { POWER_CUT, type PowerCutState } from './power-cut.ts';

export const powerLossAll: Fault<object, PowerCutState> = atOnce('power-loss-all', allNodes('lose power'));

export function powerLossOnRole(role: string): Fault<object, PowerCutState> {
  return atOnce(`power-loss:${role}`, allNodes('without power', role));
}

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
