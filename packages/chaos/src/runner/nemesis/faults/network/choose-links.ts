// The options with which every network fault selects its links, and the code that resolves these options to links when
// the fault is due.
import { z } from 'zod';

import { ChaosError } from '../../../../errors.ts';
import { endsAtTest, TEST, type PortLink } from '../../../environment/controls/network/link-rules.ts';
import { endpointOf, listenPortOf } from '../../../environment/endpoint.ts';
import type { Environment, Link } from '../../../environment/environment.ts';
import { portsOf } from '../../../environment/node-context.ts';
import type { Fault, FaultContext, Target } from '../../interface/fault.ts';
import { idsOf, targetsOf } from '../../interface/nodes.ts';
import { NO_CLIENT_LINKS, NO_RULES } from './link-controls.ts';
import { nameLinks } from './partition-evidence.ts';

/** What the network faults have in common. */
export interface TrafficFaultOptions {
  /**
   * `node`: all links to and from one node, mostly the leader. `link`: both directions between the leader, if there
   * is one, and one other node. `all`: every link. Or a list of one-way links, in which `'@test'` stands for the test's
   * clients. Default: `all` with a `port`, and otherwise the fault's own choice.
   */
  readonly on?: 'node' | 'link' | 'all' | readonly Link[];
  /**
   * Restricts the fault to the traffic to and from this port. Give either the port's name or the number on which the
   * node itself listens.
   */
  readonly port?: number | string;
  /** A name that distinguishes this fault if a run has several faults of the same kind. */
  readonly name?: string;
}

const linkSchema = z
  .strictObject({ from: z.string(), to: z.string() })
  .refine(({ from, to }) => from !== to, 'expected two different nodes');

export const trafficOptionsSchema = z.strictObject({
  on: z
    .union(
      [z.enum(['node', 'link', 'all']), z.array(linkSchema).min(1)],
      "expected 'node', 'link', 'all' or a list of { from, to }",
    )
    .optional(),
  port: z
    .union([z.int().min(1).max(65_535), z.string().min(1)], 'expected the name or the number of a port')
    .optional(),
  name: z.string().min(1).optional(),
});

export interface LinkPlan {
  /** Default `node`. */
  readonly on?: TrafficFaultOptions['on'];
  readonly port?: TrafficFaultOptions['port'];
  readonly target: Target;
  /** In [0, 1); chooses the other end of a `link`. */
  readonly peerDraw?: number;
}

export interface ChosenLinks {
  readonly links: readonly PortLink[];
  readonly nodes: readonly string[];
  /** The links as messages describe them, such as "to and from n2". */
  readonly where: string;
}

/** The links that the options specify, or undefined if the options let the fault choose. */
export function fixedLinks({ on, port }: TrafficFaultOptions): LinkPlan['on'] {
  return on ?? (port === undefined ? undefined : 'all');
}

/**
 * The fields of a fault that must be overridden if any of these links ends at the test's clients instead of at a node.
 */
export function fieldsFor(
  on: LinkPlan['on'],
): Partial<Pick<Fault, 'facilities' | 'minNodes' | 'effects' | 'occupies' | 'unsupported'>> {
  if (typeof on !== 'object' || !on.some(endsAtTest)) return {};
  if (!on.every(endsAtTest)) return { facilities: ['clients'] };
  return {
    facilities: ['clients'],
    minNodes: 1,
    effects: [],
    occupies: ['clients'],
    unsupported: ({ clientLinks }) => (clientLinks === undefined ? NO_CLIENT_LINKS : undefined),
  };
}

/** Throws `bad_arguments` for an unknown node or port. */
export async function chooseLinks(plan: LinkPlan, context: FaultContext): Promise<ChosenLinks> {
  const chosen = await chooseWholeLinks(plan, context);
  if (plan.port === undefined) return chosen;
  const links = await onPort(chosen.links, plan.port, context.environment);
  return { ...chosen, links, where: `${chosen.where}, on port ${plan.port}` };
}

async function chooseWholeLinks(
  { on = 'node', target, peerDraw = 0 }: LinkPlan,
  context: FaultContext,
): Promise<ChosenLinks> {
  const ids = idsOf(context.environment);
  const all = ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => ({ from, to })));
  if (on === 'all') {
    const nodes = targetsOf(context.environment);
    const links = all.filter(({ from, to }) => nodes.includes(from) || nodes.includes(to));
    return {
      links,
      nodes,
      where: nodes.length < ids.length ? `to and from ${nodes.join(', ')}` : 'between all nodes',
    };
  }
  if (typeof on !== 'string') {
    const nodes = nodesOf(on);
    const unknown = nodes.find((node) => !ids.includes(node));
    if (unknown !== undefined)
      throw new ChaosError('bad_arguments', `expected one of the nodes ${ids.join(', ')}, found ${unknown}`);
    return { links: on, nodes, where: `on ${nameLinks(on)}` };
  }
  const { node, note } = await context.choose(target);
  const touching = (links: readonly Link[], id: string): Link[] =>
    links.filter(({ from, to }) => from === id || to === id);
  if (on === 'node')
    return { links: touching(all, node), nodes: [node], where: `to and from ${node}${note}` };
  const others = ids.filter((id) => id !== node);
  const peer = others[Math.floor(peerDraw * others.length)] as string;
  return {
    links: touching(touching(all, node), peer),
    nodes: [node, peer],
    where: `between ${node}${note} and ${peer}`,
  };
}

/** The nodes at the ends of these links. The test itself is not included. */
export function nodesOf(links: readonly Link[]): string[] {
  return [...new Set(links.flatMap(({ from, to }) => [from, to]))].filter((end) => end !== TEST);
}

/** The links that have the port at one of their ends, each with the port's number at that end. */
async function onPort(
  links: readonly Link[],
  port: number | string,
  environment: Environment,
): Promise<PortLink[]> {
  const { linkRules } = environment;
  if (linkRules === undefined && !links.every(endsAtTest))
    throw new ChaosError('fault_unsupported', NO_RULES);
  const nodes = nodesOf(links);
  const numbers = new Map<string, number>();
  for (const node of nodes) {
    const declared = declaredPorts(environment, node).get(String(port));
    if (declared !== undefined) numbers.set(node, declared);
    else if (
      typeof port === 'number' &&
      !links.every(endsAtTest) &&
      (await linkRules?.listens?.(node, port)) === true
    )
      numbers.set(node, port);
  }
  if (numbers.size === 0) {
    const known = new Set(nodes.flatMap((node) => [...declaredPorts(environment, node).keys()]));
    const text = `expected a port of ${nodes.join(' or ')} (${[...known].join(', ') || 'there is none'}), found ${port}`;
    throw new ChaosError('bad_arguments', text);
  }
  return links.flatMap((link) =>
    [...new Set([link.from, link.to].flatMap((end) => numbers.get(end) ?? []))].map((number) => ({
      ...link,
      port: number,
    })),
  );
}

/**
 * The ports of a node, with the names and numbers that the system declares. Behind proxies, the node actually listens
 * on other numbers.
 */
function declaredPorts({ nodes, routes = [], system }: Environment, node: string): Map<string, number> {
  const own = routes.filter((route) => route.node === node);
  const named = nodes
    .filter(({ id }) => id === node)
    .flatMap((address) => Object.entries(endpointOf(address).ports))
    .map(([name, published]) => [name, listenPortOf(own, published)] as const);
  const numbered =
    own.length > 0
      ? own.map(({ published }) => listenPortOf(own, published)).map((port) => [String(port), port] as const)
      : portsOf(system, node).flatMap((spec) =>
          named.filter(([name]) => name === spec.name).map(([, port]) => [String(spec.port), port] as const),
        );
  return new Map([...named, ...numbered]);
}
