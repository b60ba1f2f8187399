// A scripted test names the nodes or links of its faults, whereas a run chooses them at random. Both use the same
// faults.
import { z } from 'zod';

import { ChaosError, messageOf } from '../../errors.ts';
import { showValue } from '../../util/show-value.ts';
import { describeUnknown, warn } from '../../util/unknown-names.ts';
import { endsAtTest, TEST } from '../environment/controls/network/link-rules.ts';
import type { Environment, Link, NodeAddress } from '../environment/environment.ts';
import { nodesOf, type TrafficFaultOptions } from '../nemesis/faults/network/choose-links.ts';
import { clientLatency, clientPartition } from '../nemesis/faults/network/client-links.ts';
import { duplicate } from '../nemesis/faults/network/duplicate.ts';
import { between } from '../nemesis/faults/network/grudge.ts';
import { latency } from '../nemesis/faults/network/latency.ts';
import { partitionBridge } from '../nemesis/faults/network/partition-bridge.ts';
import { partitionHalves } from '../nemesis/faults/network/partition-halves.ts';
import { partitionLeader } from '../nemesis/faults/network/partition-leader.ts';
import { partition } from '../nemesis/faults/network/partition-links.ts';
import { partitionMajoritiesRing } from '../nemesis/faults/network/partition-majorities-ring.ts';
import { partitionOneWay } from '../nemesis/faults/network/partition-one-way.ts';
import { partitionOne } from '../nemesis/faults/network/partition-one.ts';
import type { ListedFault } from '../nemesis/interface/define-fault.ts';
import type { Fault, FaultState } from '../nemesis/interface/fault.ts';
import { idsOf } from '../nemesis/interface/nodes.ts';
import { recipeOf } from '../nemesis/interface/recipes.ts';
import { selectFaults } from '../nemesis/planning/select-faults.ts';

/**
 * A node, both directions between two nodes, or one direction. A service or a role stands for all of its nodes, and `'@test'`
 * for the test itself.
 */
export type FaultTarget = string | { readonly between: readonly [string, string] } | Link;

export const WHERE_OPTIONS_GO = 'options belong to the fault, as in faults.latency({ ms: 200, port: 5432 })';

const targetSchema = z.union([
  z.string(),
  z.strictObject({ between: z.tuple([z.string(), z.string()]) }),
  z.strictObject({ from: z.string(), to: z.string() }),
]);

/**
 * For these faults, a run samples its clients' traffic to choose a node. A scripted test names the node, and gets the
 * ordinary network fault on its link to that node.
 */
const ON_THE_TESTS_LINK: ReadonlyMap<Fault, Fault> = new Map<Fault, Fault>([
  [clientPartition, partition({ name: clientPartition.name })],
  [clientLatency, latency({ name: clientLatency.name, ms: 100 })],
]);

/**
 * These partitions are defined by the links that they choose. If they were aimed at other links, their names would be
 * wrong.
 */
const CHOOSE_THEIR_LINKS: ReadonlySet<Fault> = new Set<Fault>([
  partitionBridge,
  partitionHalves,
  partitionLeader,
  partitionMajoritiesRing,
]);

/** Throws `bad_arguments` for an unknown name, and for the name of any group other than `partition`. */
function faultOf(given: string | ListedFault): Fault {
  // Keep the name that the test used, so that errors show that name.
  if (given === 'partition') return { ...partitionOne, name: given };
  const { faults } = selectFaults([given], []);
  if (faults.length === 1) return faults[0] as Fault;
  throw new ChaosError(
    'bad_arguments',
    `${given as string} is a group; name one of ${faults.map(({ name }) => name).join(', ')}`,
  );
}

/** The nodes that this name of a node, service or role refers to. Throws `bad_arguments` if there are none. */
export function nodesNamed({ nodes }: Pick<Environment, 'nodes'>, name: string): string[] {
  const namesOf = ({ id, service, role }: NodeAddress): string[] => [id, service ?? id, role ?? id];
  const found = nodes.filter((node) => namesOf(node).includes(name)).map(({ id }) => id);
  if (found.length > 0) return found;
  const known = [...new Set(nodes.flatMap(namesOf))];
  throw new ChaosError(
    'bad_arguments',
    typeof name === 'string'
      ? describeUnknown('node', name, known)
      : `expected the name of a node (${known.join(', ')}), found ${showValue(name)}`,
  );
}

/**
 * Returns the faults that together hit the target. Throws `bad_arguments` for invalid arguments. If a fault cannot be
 * aimed at such a target, its `prepare` throws the same error.
 */
export function aimFault(
  given: string | ListedFault,
  target: FaultTarget | undefined,
  environment: Environment,
): Fault[] {
  const fault = faultOf(given);
  if (target !== undefined && !targetSchema.safeParse(target).success)
    throw new ChaosError(
      'bad_arguments',
      `expected the name of a node, { between: [a, b] } or { from, to }, found ${showValue(target)}${typeof target === 'object' ? `; ${WHERE_OPTIONS_GO}` : ''}`,
    );
  const plain = ON_THE_TESTS_LINK.get(fault);
  if (plain !== undefined) return [atLinks(plain, linksOfTest(fault, target, environment))];
  if (target === undefined) return [CHOOSE_THEIR_LINKS.has(fault) ? fault : unaimed(fault)];
  const recipe = recipeOf(typeof given === 'string' ? fault : given);
  if ((recipe?.options as TrafficFaultOptions | undefined)?.on !== undefined)
    warn(`${fault.name} ignores its option \`on\`, since it has a target`);
  if (typeof target === 'string' && target !== TEST) {
    const nodes = nodesNamed(environment, target);
    return fault.effects?.includes('restarts-in-turn') === true
      ? [inTurn(fault, nodes)]
      : nodes.map((node) => atNode(fault, node));
  }
  const links = linksOf(target, environment);
  if (CHOOSE_THEIR_LINKS.has(fault))
    warn(`${fault.name} cuts only the named links, as partition does; without a target it chooses its own`);
  const isOneWay = typeof target === 'object' && 'from' in target;
  if (fault === partitionOneWay && !isOneWay)
    warn(`${fault.name} cuts both directions here; to cut only one direction, name the link as { from, to }`);
  if (recipe?.factory === 'connectionReset' && isOneWay)
    throw new ChaosError(
      'bad_arguments',
      'a reset hits both ends of a connection: name its link as { between: [a, b] }',
    );
  if (links.some(endsAtTest) && (fault === duplicate || (typeof given !== 'string' && recipe === undefined)))
    throw new ChaosError('bad_arguments', `${fault.name} cannot act on a link to ${TEST}`);
  return [atLinks(fault, links)];
}

function linksOf(target: Exclude<FaultTarget, string> | typeof TEST, environment: Environment): Link[] {
  if (target === TEST) return between([TEST], idsOf(environment));
  const ends = 'between' in target ? target.between : [target.from, target.to];
  const [left = [], right = []] = ends.map((name) => (name === TEST ? [TEST] : endNamed(environment, name)));
  const links = between(left, right).filter(
    ({ from, to }) => from !== to && ('between' in target || left.includes(from)),
  );
  if (links.length === 0)
    throw new ChaosError('bad_arguments', `expected two different nodes, found ${ends.join(' and ')}`);
  return links;
}

function endNamed(environment: Environment, name: string): string[] {
  try {
    return nodesNamed(environment, name);
  } catch (error) {
    throw new ChaosError('bad_arguments', `${messageOf(error)}; the test itself is '${TEST}'`);
  }
}

function linksOfTest({ name }: Fault, target: FaultTarget | undefined, environment: Environment): Link[] {
  const ids = idsOf(environment);
  const node = target ?? (ids.length === 1 ? ids[0] : undefined);
  if (typeof node === 'string') return between([TEST], nodesNamed(environment, node));
  throw new ChaosError('bad_arguments', `${name} needs a target: add the name of a node (${ids.join(', ')})`);
}

/**
 * Makes a fault without a target fail if it would have to choose a node at random. A test should not depend on a
 * randomly chosen node.
 */
function unaimed(fault: Fault): Fault {
  return {
    ...fault,
    prepare: (plan, context) => {
      const choose: typeof context.choose = (target) => {
        if (context.environment.nodes.length === 1 || (fault.reach ?? 'node') !== 'node')
          return context.choose(target);
        const ids = idsOf(context.environment);
        const link = `, or a link such as { between: ['${ids[0]}', '${ids[1]}'] }`;
        throw new ChaosError(
          'bad_arguments',
          `${fault.name} needs a target: add the name of a node (${ids.join(', ')})${fault.effects?.includes('cuts-links') === true ? link : ''}`,
        );
      };
      return fault.prepare(plan, { ...context, choose });
    },
  };
}

function inTurn(fault: Fault, nodes: readonly string[]): Fault {
  return { ...fault, prepare: async (plan, context) => ({ ...(await fault.prepare(plan, context)), nodes }) };
}

/** Whether it is the plan of a network fault, whose `on` names its links. */
function takesLinks(plan: object): boolean {
  return 'peerDraw' in plan;
}

function atNode(fault: Fault, node: string): Fault {
  return {
    ...fault,
    prepare: async (plan, context) => {
      let isAimed = false;
      const choose = (): Promise<{ node: string; note: string }> => {
        isAimed = true;
        return Promise.resolve({ node, note: '' });
      };
      const target = { prefer: 'anybody', draw: 0, node };
      const state = await fault.prepare(
        { ...plan, target, ...(takesLinks(plan) && { on: 'node' }) },
        { ...context, choose },
      );
      if (isAimed && state.nodes.includes(node)) return state;
      throw new ChaosError(
        'bad_arguments',
        `${fault.name} cannot be aimed at ${node}: it would hit ${state.nodes.join(', ')}`,
      );
    },
  };
}

function atLinks(fault: Fault, links: readonly Link[]): Fault {
  const nodes = nodesOf(links);
  return {
    ...fault,
    // A fault on the test's own proxies needs no support from the environment.
    ...(links.every(endsAtTest) && { minNodes: 1, unsupported: () => undefined }),
    prepare: async (plan, context): Promise<FaultState & { readonly links?: unknown }> => {
      const state = await fault.prepare(takesLinks(plan) ? { ...plan, on: links } : plan, {
        ...context,
        choose: () => Promise.resolve({ node: nodes[0] as string, note: '' }),
      });
      if ('links' in state) return takesLinks(plan) ? state : { ...state, nodes, links };
      throw new ChaosError('bad_arguments', `${fault.name} acts on a node, and not on a link`);
    },
  };
}
