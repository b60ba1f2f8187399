import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { POWER_CUT, type PowerCutState } from './power-cut.ts';

/** One node is killed and loses what it has not synced. It starts again at the end. */
export const powerLoss: Fault<TargetPlan, PowerCutState> = {
  ...POWER_CUT,
  name: 'power-loss',
  colour: '#7a3e9d',
  plan: (context) => ({ target: context.target(0.5) }),
  prepare: async ({ target }, context) => {
    const { node, note } = await context.choose(target);
    return { nodes: [node], description: `${node} loses power${note}` };
  },
};
