import { SeededRandom } from '@seaworthy/core/testing';

import {
  MOMENTS,
  type Fault,
  type KeysLoad,
  type Limits,
  type Load,
  type Moment,
  type Plan,
  type Target,
} from '../plan.ts';
import { chooseOutages } from './choose-operations.ts';
import { singleNodeFaults } from './choose-single-node.ts';
import { INSTANT } from './instant.ts';

/** Across seeds, each of these faults is paired with each trigger point, whatever else the plans contain. */
const STEERED = ['partition', 'crash', 'pause', 'slow-disk', 'newcomers', 'transfer', 'snapshot'] as const;
const STEERED_PER_RUN = 4;

/** Timing for a wide-area network. */
const SLOW = { heartbeatMs: 250, electionTimeoutMs: 1_250 } as const;

/**
 * Makes a plan harsher: tight limits, clients that pipeline and cancel calls, and faults that overlap or wait
 * for a trigger point. Uses its own random sources, so that the rest of the plan is unaffected.
 */
export function addStress(plan: Plan): Plan {
  const random = new SeededRandom(plan.seed ^ 0x70e6);
  const keys = new SeededRandom(plan.seed ^ 0x6b65);
  const keysLoad = chooseKeysLoad(keys);
  const history = chooseHistory(keys, keysLoad);
  const limits = random.chance(0.5) ? { ...chooseLimits(random), ...history } : null;
  const load = random.chance(0.5) ? chooseLoad(random, plan.link.reordering > 0) : null;
  const met = plan.faults.flatMap((fault) => combineFault(random, plan, fault));
  const faults =
    plan.size === 1 ? singleNodeFaults(plan, met) : [...met, ...steer(random, plan), ...chooseOutages(plan)];
  const pace = random.chance(0.6) ? SLOW : {};
  // Operator actions, old releases and discovery work only with the in-memory transport.
  const mayConnect = plan.changedBy !== 'operators' && plan.isOld !== true && plan.byName !== true;
  const hasConnections = mayConnect && random.chance(0.15);
  const lulls = random.chance(0.05) ? 1 : 20;
  return {
    ...plan,
    ...pace,
    ...(limits && { limits }),
    ...(load && { load }),
    keysLoad,
    lulls,
    ...(hasConnections && { hasConnections }),
    faults,
  };
}

function chooseLimits(random: SeededRandom): Limits {
  return {
    segmentBytes: random.pick([4_096, 8_192, 65_536]),
    sessionTtlMs: random.pick([500, 3_000, 900_000]),
    maxSessions: random.pick([2, 4_096]),
    maxSessionAnswers: random.pick([2, 16_384]),
    spareBytes: random.pick([0, 20_000]),
    chunkBytes: random.pick([64, 4_096]),
  };
}

/** Called with its own random source, so that the rest of the plan is unaffected. */
function chooseKeysLoad(random: SeededRandom): KeysLoad {
  return {
    clients: random.pick([5, 7, 10]),
    operationsPerSecond: random.pick([8, 20]),
    keys: random.pick([3, 8]),
    bulk: random.pick([0, 0, 0, 0.01]),
    compaction: random.pick([0, 0.03]),
  };
}

/**
 * Retains so little history that watches sometimes fail as compacted. The changes of one transaction must
 * still fit.
 */
function chooseHistory(random: SeededRandom, { bulk }: KeysLoad): Pick<Limits, 'historyMs' | 'historyBytes'> {
  const historyBytes = bulk > 0 ? 60_000 : 4_000;
  return random.pick([{}, {}, { historyBytes }, { historyMs: 2_000 }]);
}

/**
 * No very long values on a link that reorders: each of their many messages would be retransmitted repeatedly.
 */
function chooseLoad(random: SeededRandom, isUnordered: boolean): Load {
  return {
    pipeline: random.pick([1, 4, 8]),
    impatience: random.pick([0, 0.05]),
    valueBytes: random.pick([0, 400, isUnordered ? 400 : 6_000]),
    // Each call with an unknown outcome doubles the checker's search space.
    operationsPerKey: random.pick([6, 12]),
  };
}

/** Sometimes ties a fault to a trigger point, or adds a second fault right after it. */
function combineFault(random: SeededRandom, plan: Plan, fault: Fault): readonly Fault[] {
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

/** Each seed takes the next few pairs of a fault and a moment, so that every pair comes as often as every other. */
function steer(random: SeededRandom, plan: Plan): readonly Fault[] {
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
