// The nodes that a kill, a pause or a power loss hits at once.
import type { Fault, FaultState, TargetPlan } from './fault.ts';
import { idsOf, orderNodes, refuseIfEnded } from './roles.ts';
import { shuffle } from './shuffle.ts';

export type Share = 'minority' | 'majority';

/** `target` is the first victim. The others are the first of `order`. */
export interface SharePlan extends TargetPlan {
  readonly order: readonly string[];
}

/** The part of a fault that picks its nodes. */
export type Victims<Plan extends object> = Pick<Fault<Plan, FaultState>, 'minNodes' | 'plan' | 'prepare'>;

/** The largest minority or the smallest majority of the nodes. `happens` ends the description. */
export function shareOfNodes(share: Share, happens: string): Victims<SharePlan> {
  return {
    minNodes: 3,
    plan: (context) => ({ target: context.target(0.5), order: shuffle(context.nodes, context.random) }),
    prepare: async ({ target, order }, context) => {
      const { node, note } = await context.choose(target);
      const others = orderNodes(order, context.environment).filter((other) => other !== node);
      const all = others.length + 1;
      const count = share === 'majority' ? Math.floor(all / 2) + 1 : Math.floor((all - 1) / 2);
      const rest = others.slice(0, Math.max(0, count - 1));
      await Promise.all(rest.map((other) => refuseIfEnded(context.environment, other)));
      const names = [`${node}${note}`, ...rest].join(', ');
      return { nodes: [node, ...rest], description: `a ${share} ${happens}: ${names}` };
    },
  };
}

export function allNodes(description: string): Victims<object> {
  return {
    plan: () => ({}),
    prepare: async (_, { environment }) => {
      const nodes = idsOf(environment);
      await Promise.all(nodes.map((node) => refuseIfEnded(environment, node)));
      return { nodes, description };
    },
  };
}
