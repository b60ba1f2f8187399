// The nodes that a kill, a pause or a power loss hits at once.
import { ChaosError } from '../../../../errors.ts';
import type { Environment } from '../../../environment/environment.ts';
import type { Fault, FaultState, TargetPlan } from '../../interface/fault.ts';
import { orderNodes, peersOf, refuseIfEnded, targetsOf } from '../../interface/nodes.ts';
import { shuffle } from '../../interface/shuffle.ts';

export type Share = 'minority' | 'majority';

/** `target` is the first victim. The other victims are taken from the beginning of `order`. */
export interface SharePlan extends TargetPlan {
  readonly order: readonly string[];
}

/** The part of a fault that picks its nodes. */
export type Victims<Plan extends object> = Pick<
  Fault<Plan, FaultState>,
  'reach' | 'minNodes' | 'plan' | 'prepare'
>;

/**
 * Picks the largest minority or the smallest majority of the nodes of one role. `happens` is the end of the fault's
 * description.
 */
export function shareOfNodes(share: Share, happens: string): Victims<SharePlan> {
  return {
    reach: share,
    minNodes: 3,
    plan: (context) => ({ target: context.target(0.5), order: shuffle(context.nodes, context.random) }),
    prepare: async ({ target, order }, context) => {
      const { environment } = context;
      const chosen = await context.choose(target);
      const ordered = orderNodes(order, environment);
      // A role with one or two nodes has no minority, so the fault hits a larger role instead.
      const node =
        [chosen.node, ...ordered].find((one) => peersOf(environment, one).length >= 3) ?? chosen.node;
      const note = node === chosen.node ? chosen.note : '';
      const others = ordered.filter((other) => other !== node && peersOf(environment, node).includes(other));
      if (others.length < 2 && others.length + 1 < ordered.length)
        throw new ChaosError('fault_unsupported', 'it needs a role with at least 3 nodes');
      const all = others.length + 1;
      const count = share === 'majority' ? Math.floor(all / 2) + 1 : Math.floor((all - 1) / 2);
      const rest = others.slice(0, Math.max(0, count - 1));
      await Promise.all(rest.map((other) => refuseIfEnded(context.environment, other)));
      const names = [`${node}${note}`, ...rest].join(', ');
      return { nodes: [node, ...rest], description: `a ${share} ${happens}: ${names}` };
    },
  };
}

/**
 * Picks all nodes of a role. If no role is given, it picks all nodes that faults may hit. `happens` is the end of the
 * fault's description.
 */
export function allNodes(happens: string, role?: string): Victims<object> {
  const select = (environment: Environment): string[] =>
    role === undefined
      ? targetsOf(environment)
      : environment.nodes.filter((node) => node.role === role).map(({ id }) => id);
  return {
    reach: role === undefined ? 'all' : 'role',
    plan: () => ({}),
    prepare: async (_, { environment, run }) => {
      const nodes = select(environment);
      if (nodes.length === 0) throw new ChaosError('fault_unsupported', `no node has the role ${role}`);
      await Promise.all(nodes.map((node) => refuseIfEnded(environment, node)));
      const all = run?.view.application === undefined ? 'all nodes' : 'all services';
      const who = nodes.length === environment.nodes.length ? all : nodes.join(', ');
      return { nodes, description: `${who} ${happens}` };
    },
  };
}
