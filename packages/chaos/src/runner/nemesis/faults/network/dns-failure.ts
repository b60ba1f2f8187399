import { ChaosError } from '../../../../errors.ts';
import { parseDefinition } from '../../../../util/parse-definition.ts';
import { TEST } from '../../../environment/controls/network/link-rules.ts';
import { LOOPBACK_ADDRESS } from '../../../environment/endpoint.ts';
import type { Environment, Link } from '../../../environment/environment.ts';
import type { Fault, FaultState } from '../../interface/fault.ts';
import { indeterminate } from '../../interface/injection.ts';
import { withRecipe } from '../../interface/recipes.ts';
import {
  chooseLinks,
  fieldsFor,
  trafficOptionsSchema,
  type LinkPlan,
  type TrafficFaultOptions,
} from './choose-links.ts';
import { addRule, countRule, removeRule, ruleObstacle } from './link-controls.ts';

interface NameState extends FaultState {
  /** Each link leads from the end that looks up a name to the node that has the name. */
  readonly links: readonly Link[];
  readonly names: Readonly<Record<string, readonly string[]>>;
}

const schema = trafficOptionsSchema.omit({ port: true });

/**
 * Makes the names of nodes fail to resolve, by default the names of all nodes. In a link, `from` is the end that looks
 * the name up. Throws `bad_arguments`.
 */
export function dnsFailure(options: Omit<TrafficFaultOptions, 'port'> = {}): Fault {
  parseDefinition('dnsFailure', schema, options);
  const { name = 'dns-failure', on = 'all' } = options;
  const fault: Fault<LinkPlan, NameState> = {
    name,
    colour: '#8a6d3b',
    effects: ['resets-connections'],
    minNodes: 2,
    occupies: ['links'],
    unsupported: (environment) =>
      environment.name === 'compose'
        ? ruleObstacle(environment, 'hide-name')
        : 'only the services of a compose file find each other through a name server',
    ...fieldsFor(on),
    plan: (context) => ({ on, target: context.target(0.5), peerDraw: context.random.fraction() }),
    prepare: async (plan, context) => {
      const chosen = await chooseLinks(plan, context);
      const links = chosen.links.filter(({ to }) => chosen.nodes.includes(to));
      if (links.length === 0)
        throw new ChaosError('bad_arguments', `${TEST} has no DNS name, so the link must lead to a node`);
      const nodes = [...new Set(links.map(({ to }) => to))];
      const names = Object.fromEntries(nodes.map((node) => [node, namesOf(context.environment, node)]));
      if (Object.values(names).flat().length === 0)
        throw new ChaosError(
          'fault_unsupported',
          `in this environment ${nodes.join(', ')} cannot be reached by a name`,
        );
      return { nodes, links, names, description: `the names of ${nodes.join(', ')} do not resolve` };
    },
    start: async ({ links, names }, { id, environment, run }) => {
      await addRule(environment, id, { action: 'hide-name', links, names });
      // Reset the connections, because otherwise the program would never look up a name. A scripted test decides for
      // itself whether to reset them.
      if (run === undefined || (await ruleObstacle(environment, 'reset-open')) !== undefined) return;
      await addRule(environment, `${id} reset`, { action: 'reset-open', links });
    },
    evidence: async ({ links }, { id, environment }) => {
      const lookups = await countRule(environment, id, links);
      if (lookups === 0)
        return indeterminate('no program looked the names up; make the fault longer or the workload busier', {
          lookups,
        });
      return {
        status: 'installed',
        evidence: `${lookups} of the lookups of these names failed`,
        measured: { lookups },
      };
    },
    stop: async ({ links }, { id, environment }) => {
      for (const rule of [id, `${id} reset`]) await removeRule(environment, rule, links);
    },
  };
  return withRecipe({ factory: 'dnsFailure', options }, fault);
}

function namesOf({ routes = [] }: Environment, node: string): string[] {
  const own = routes.filter((route) => route.node === node && route.address !== LOOPBACK_ADDRESS);
  return [...new Set(own.flatMap(({ names }) => names))];
}
