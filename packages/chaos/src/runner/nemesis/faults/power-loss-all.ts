import { POWER_CUT, type PowerCutState } from '../disk/power-cut.ts';
import type { Fault } from '../fault.ts';
import { awaitAnswers } from '../roles.ts';

/** All nodes lose power at the same moment: only what was synced somewhere survives. */
export const powerLossAll: Fault<object, PowerCutState> = {
  ...POWER_CUT,
  name: 'power-loss-all',
  occupies: ['*'],
  colour: '#53247a',
  isSlow: true,
  plan: () => ({}),
  prepare: (_, { environment }) => ({
    nodes: environment.nodes.map(({ id }) => id),
    description: 'all nodes lose power',
  }),
  leftOver: (_, context) => awaitAnswers(context),
};
