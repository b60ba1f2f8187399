import { z } from 'zod';

import type { Environment, Link } from '../environment/environment.ts';
import { needsQueue } from '../environment/controls/network/link-shape.ts';
import type { LinkShape, ShapedTraffic, TrafficControl } from '../environment/controls/network/traffic.ts';
import { ChaosError } from '../../errors.ts';
import type { Fault, FaultContext, FaultState, PlanContext, Target } from './fault.ts';
import { targetsOf } from './nodes.ts';
import { nameLinks } from './partition-evidence.ts';

const LEADER_SHARE = 0.6;
const ALL_LINKS_SHARE = 0.3;
const NO_TRAFFIC_CONTROL =
  'packets cannot be delayed or dropped in this environment; use --env docker, or --env namespaces on Linux';

/** What the faults `latency`, `jitter`, `loss` and `narrow` have in common. */
export interface TrafficFaultOptions {
  /**
   * `node`: all links to and from one node, mostly the leader. `link`: both directions between the leader, if there
   * is one, and one other node. `all`: every link. Or a list of one-way links. Default: `node` or `all`, by the seed.
   */
  readonly on?: 'node' | 'link' | 'all' | readonly Link[];
  /** For a run with several faults of one kind. */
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
  name: z.string().min(1).optional(),
});

interface TrafficPlan {
  readonly shape: LinkShape;
  readonly on: NonNullable<TrafficFaultOptions['on']>;
  readonly target: Target;
  /** In [0, 1); chooses the other end of a `link`. */
  readonly peerDraw: number;
}

interface TrafficState extends FaultState {
  readonly shape: LinkShape;
  readonly links: readonly Link[];
}

/** What distinguishes one fault that shapes links from another. */
interface TrafficKind {
  readonly name: string;
  readonly colour: string;
  /** A shape that needs the same support as those of `plan`. */
  readonly sample: LinkShape;
  plan(context: PlanContext): LinkShape;
  /** Such as "a delay of 200 ms". */
  describe(shape: LinkShape): string;
  /** What the packets suffered; undefined if nothing. */
  effect(traffic: ShapedTraffic): string | undefined;
  /** Why packets may have passed untouched, and what to do. */
  readonly advice: string;
}

export function trafficFault(kind: TrafficKind, options: TrafficFaultOptions): Fault {
  const fault: Fault<TrafficPlan, TrafficState> = {
    name: options.name ?? kind.name,
    colour: kind.colour,
    effects: ['degrades-links'],
    minNodes: 2,
    // Delays and rates share one queue, so their evidence could not be told apart; drops are counted separately.
    occupies: [needsQueue(kind.sample) ? 'traffic' : 'loss'],
    unsupported: ({ traffic }) =>
      traffic === undefined ? NO_TRAFFIC_CONTROL : traffic.unsupported(kind.sample),
    plan: (context) => {
      const on = options.on ?? (context.random.chance(ALL_LINKS_SHARE) ? 'all' : 'node');
      const target = context.target(on === 'link' ? 1 : LEADER_SHARE);
      return { shape: kind.plan(context), on, target, peerDraw: context.random.fraction() };
    },
    prepare: async (plan, context) => {
      const { links, nodes, where } = await chooseLinks(plan, context);
      return { shape: plan.shape, links, nodes, description: `${kind.describe(plan.shape)} ${where}` };
    },
    start: ({ links, shape }, { id, environment }) => trafficOf(environment).shape(id, links, shape),
    evidence: async ({ links }, { id, environment }) => {
      const traffic = await trafficOf(environment).measure(id);
      const { method, delayedMs, ...counts } = traffic;
      const measured = {
        links: links.length,
        ...counts,
        delayedMs: Math.round(delayedMs),
        ...(method && { method }),
      };
      const effect = traffic.packets === 0 ? undefined : kind.effect(traffic);
      if (effect !== undefined) return { status: 'installed', evidence: effect, measured };
      if (traffic.packets === 0 && environment.relay !== undefined)
        return { status: 'installed', evidence: `the nodes sent nothing over ${nameLinks(links)}`, measured };
      const reason =
        traffic.packets === 0
          ? `no IPv4 packet of the nodes arrived over ${nameLinks(links)}; make the fault longer or the workload busier`
          : `none of the ${traffic.packets} packets on ${nameLinks(links)} ${kind.advice}`;
      return { status: 'indeterminate', reason, measured };
    },
    stop: async (_, { id, environment }) => await environment.traffic?.unshape(id),
  };
  return fault;
}

/** The effect of `latency` and `jitter`. */
export function describeDelays({ delayed, delayedMs, method }: ShapedTraffic): string | undefined {
  if (delayed === 0) return undefined;
  const mean = Math.round(delayedMs / delayed);
  return method === 'netem'
    ? `${delayed} packets of the nodes passed netem, which was set to ${mean} ms on average`
    : `${delayed} packets of the nodes were held for ${mean} ms on average`;
}

function trafficOf({ traffic }: Environment): TrafficControl {
  if (traffic === undefined) throw new ChaosError('fault_unsupported', NO_TRAFFIC_CONTROL);
  return traffic;
}

async function chooseLinks(
  { on, target, peerDraw }: TrafficPlan,
  context: FaultContext,
): Promise<{ links: readonly Link[]; nodes: readonly string[]; where: string }> {
  const ids = context.environment.nodes.map(({ id }) => id);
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
    const nodes = [...new Set(on.flatMap(({ from, to }) => [from, to]))];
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
