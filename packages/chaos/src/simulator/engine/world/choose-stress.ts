import { SeededRandom } from '@seaworthy/core/testing';

import { MOMENTS, type ClusterPlan, type Fault, type Moment, type Target } from '../plan.ts';
import { chooseOutages } from './choose-operations.ts';
import { singleNodeFaults } from './choose-single-node.ts';
import { INSTANT } from './instant.ts';

/** Across seeds, each of these faults is paired with each trigger point, whatever else the plans contain. */
const STEERED = ['partition', 'crash', 'pause', 'slow-disk', 'newcomers', 'transfer', 'snapshot'] as const;
const STEERED_PER_RUN = 4;

/** Timing for a wide-area network. */
const SLOW = { heartbeatMs: 250, electionTimeoutMs: 1_250 } as const;

/** Draws the fields that a particular simulation adds to the general plan. */
export type ChooseOwn = (random: SeededRandom, plan: ClusterPlan) => object;

/**
 * Makes a plan harsher. It adds faults that overlap or wait for a trigger point, and the fields that `chooseOwn`
 * returns. Uses its own random source, so that the rest of the plan is unaffected.
 */
export function addStress(plan: ClusterPlan, chooseOwn: ChooseOwn): ClusterPlan {
  const random = new SeededRandom(plan.seed ^ 0x70e6);
  const own = chooseOwn(random, plan);
  const met = plan.faults.flatMap((fault) => combineFault(random, plan, fault));
  const faults =
    plan.size === 1 ? singleNodeFaults(plan, met) : [...met, ...steer(random, plan), ...chooseOutages(plan)];
  const pace = random.chance(0.6) ? SLOW : {};
  // Operator actions and discovery work only with the in-memory transport.
  const mayConnect = plan.changedBy !== 'operators' && plan.byName !== true;
  const hasConnections = mayConnect && random.chance(0.15);
  const lulls = random.chance(0.05) ? 1 : 20;
  return {
    ...plan,
    ...pace,
    ...own,
    lulls,
    ...(hasConnections && { hasConnections }),
    faults,
  };
}

/** Sometimes ties a fault to a trigger point, or adds a second fault right after it. */
function combineFault(random: SeededRandom, plan: ClusterPlan, fault: Fault): readonly Fault[] {
  const wild = fault.type === 'clock-rate' && plan.leaseDrift === null && random.chance(0.5);
  const plain = wild ? { ...fault, rate: random.pick([0.5, 0.8, 1.25, 2]) } : fault;
  // Operator actions keep their own times.
  if (!COMBINABLE.has(fault.type)) return [plain];
  const here = random.chance(0.3) ? { ...plain, when: random.pick(MOMENTS) } : plain;
  if (!random.chance(0.15)) return [here];
  return [
    here,
    extraFault(random, fault.atMs + random.pick([0, 1, 30]), random.pick(['crash', 'partition', 'pause'])),
  ];
}

const COMBINABLE: ReadonlySet<Fault['type']> = new Set([...INSTANT, 'transfer', 'snapshot']);

/**
 * Adds faults that wait for a trigger point. Each seed takes the next few (fault, trigger point) pairs from the list of
 * all pairs, so that all pairs occur equally often across seeds.
 */
function steer(random: SeededRandom, plan: ClusterPlan): readonly Fault[] {
  const pairs = STEERED.length * MOMENTS.length;
  return Array.from({ length: STEERED_PER_RUN }, (_, position) => {
    const pair = (plan.seed * STEERED_PER_RUN + position) % pairs;
    const kind = STEERED[pair % STEERED.length] as (typeof STEERED)[number];
    const when = MOMENTS[Math.floor(pair / STEERED.length)] as Moment;
    const atMs = 2_000 + random.below(Math.max(1, plan.durationMs - 8_000));
    return { ...extraFault(random, atMs, kind), when };
  });
}

function extraFault(random: SeededRandom, atMs: number, kind: (typeof STEERED)[number]): Fault {
  const forMs = random.pick([50, 400, 1_200, 4_000]);
  const node = random.pick<Target>(['here', 'here', 'leader', 'follower', 'random']);
  switch (kind) {
    case 'partition':
      return {
        type: 'partition',
        atMs,
        forMs,
        isolate: [node],
        direction: random.pick(['both', 'in', 'out']),
      };
    case 'newcomers':
      return { type: 'partition', atMs, forMs, isolate: ['newcomers', node], direction: 'both' };
    case 'crash':
      return { type: 'crash', atMs, forMs, nodes: [node], survival: random.pick([0, 0.5, 1]) };
    case 'pause':
      return { type: 'pause', atMs, forMs, node };
    case 'slow-disk':
      return { type: 'slow-disk', atMs, forMs, node, factor: random.pick([50, 400]) };
    case 'transfer':
      return { type: 'transfer', atMs, to: random.pick<Target>(['here', 'follower', 'lagging']) };
    case 'snapshot':
      return { type: 'snapshot', atMs, node };
  }
}
