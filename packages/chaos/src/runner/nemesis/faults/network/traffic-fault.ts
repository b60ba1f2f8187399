import { endsAtTest, type PortLink } from '../../../environment/controls/network/link-rules.ts';
import { needsQueue } from '../../../environment/controls/network/link-shape.ts';
import type { LinkShape, ShapedTraffic } from '../../../environment/controls/network/traffic.ts';
import type { Fault, FaultContext, FaultState, PlanContext } from '../../interface/fault.ts';
import { withRecipe } from '../../interface/recipes.ts';
import {
  chooseLinks,
  fieldsFor,
  fixedLinks,
  type LinkPlan,
  type TrafficFaultOptions,
} from './choose-links.ts';
import { NO_TRAFFIC_CONTROL, shapersFor } from './link-controls.ts';
import { nameLinks } from './partition-evidence.ts';

const LEADER_SHARE = 0.6;
const ALL_LINKS_SHARE = 0.3;
const COUNTS = ['packets', 'bytes', 'dropped', 'delayed', 'delayedMs', 'throttled', 'overflowed'] as const;

interface TrafficPlan extends LinkPlan {
  readonly shape: LinkShape;
}

interface TrafficState extends FaultState {
  readonly shape: LinkShape;
  readonly links: readonly PortLink[];
}

/** What distinguishes one fault that shapes links from another. */
interface TrafficKind {
  readonly name: string;
  readonly colour: string;
  /** An example shape for checking support. It needs the same support as the shapes that `plan` returns. */
  readonly sample: LinkShape;
  plan(context: PlanContext): LinkShape;
  /** Such as "a delay of 200 ms". */
  describe(shape: LinkShape): string;
  /** Describes what happened to the packets; undefined if they were not affected. */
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
    ...fieldsFor(options.on),
    plan: (context) => {
      const on = fixedLinks(options) ?? (context.random.chance(ALL_LINKS_SHARE) ? 'all' : 'node');
      const target = context.target(on === 'link' ? 1 : LEADER_SHARE);
      return {
        shape: kind.plan(context),
        on,
        target,
        peerDraw: context.random.fraction(),
        ...(options.port !== undefined && { port: options.port }),
      };
    },
    prepare: async (plan, context) => {
      const { links, nodes, where } = await chooseLinks(plan, context);
      return { shape: plan.shape, links, nodes, description: `${kind.describe(plan.shape)} ${where}` };
    },
    start: async ({ links, shape }, { id, environment }) => {
      for (const [traffic, own] of shapersFor(environment, links)) await traffic.shape(id, own, shape);
    },
    evidence: async ({ links }, context) => {
      const traffic = await measure(links, context);
      const { method, delayedMs, ...counts } = traffic;
      const measured = {
        links: links.length,
        ...counts,
        delayedMs: Math.round(delayedMs),
        ...(method && { method }),
      };
      const effect = traffic.packets === 0 ? undefined : kind.effect(traffic);
      if (effect !== undefined) return { status: 'installed', evidence: effect, measured };
      if (traffic.packets === 0 && context.environment.relay !== undefined)
        return { status: 'installed', evidence: `the nodes sent nothing over ${nameLinks(links)}`, measured };
      const reason =
        traffic.packets === 0
          ? `no IPv4 packet of the nodes arrived over ${nameLinks(links)}; make the fault longer or the workload busier`
          : `none of the ${traffic.packets} packets on ${nameLinks(links)} ${kind.advice}`;
      return { status: 'indeterminate', reason, measured };
    },
    stop: async ({ links }, { id, environment }) => {
      if (links.some(endsAtTest)) await environment.clientLinks?.traffic.unshape(id);
      if (!links.every(endsAtTest)) await environment.traffic?.unshape(id);
    },
  };
  return withRecipe({ factory: kind.name, options }, fault);
}

/** The effect of `latency` and `jitter`. */
export function describeDelays({ delayed, delayedMs, method }: ShapedTraffic): string | undefined {
  if (delayed === 0) return undefined;
  const mean = Math.round(delayedMs / delayed);
  return method === 'netem'
    ? `${delayed} packets of the nodes passed through netem, which was set to a delay of ${mean} ms on average`
    : `${delayed} packets of the nodes were held for ${mean} ms on average`;
}

/** Sums the measurements of the links between nodes and of the links to the test's clients. */
async function measure(
  links: readonly PortLink[],
  { id, environment }: FaultContext,
): Promise<ShapedTraffic> {
  const parts = await Promise.all(shapersFor(environment, links).map(([traffic]) => traffic.measure(id)));
  return parts.reduce((sum, part) => ({
    ...sum,
    ...Object.fromEntries(COUNTS.map((count) => [count, sum[count] + part[count]])),
  }));
}
