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

/** Faults of which each comes at each moment in some seed, whatever else a plan draws. */
const STEERED = ['partition', 'crash', 'pause', 'slow-disk', 'newcomers', 'transfer', 'snapshot'] as const;
const STEERED_PER_RUN = 4;

/** As clusters between cities have it. */
const SLOW = { heartbeatMs: 250, electionTimeoutMs: 1_250 } as const;

/**
 * What makes plans rougher: limits that are met, clients without manners, and faults that meet each other or wait for something to be
 * under way. It has chances of its own, so that a plan is otherwise what it was without.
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
  // What people do is said over messages alone.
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

/** With chances of its own, so that the rest of a plan is what it was without. */
function chooseKeysLoad(random: SeededRandom): KeysLoad {
  return {
    clients: random.pick([5, 7, 10]),
    operationsPerSecond: random.pick([8, 20]),
    keys: random.pick([3, 8]),
    bulk: random.pick([0, 0, 0, 0.01]),
    compaction: random.pick([0, 0.03]),
  };
}

/** So little of the past that watches are too late for it now and then. What one transaction changes must have room. */
function chooseHistory(random: SeededRandom, { bulk }: KeysLoad): Pick<Limits, 'historyMs' | 'historyBytes'> {
  const historyBytes = bulk > 0 ? 60_000 : 4_000;
  return random.pick([{}, {}, { historyBytes }, { historyMs: 2_000 }]);
}

/** Where messages overtake each other, each of the many that a long value makes would be sent again and again. */
function chooseLoad(random: SeededRandom, isUnordered: boolean): Load {
  return {
    pipeline: random.pick([1, 4, 8]),
    impatience: random.pick([0, 0.05]),
    valueBytes: random.pick([0, 400, isUnordered ? 400 : 6_000]),
    // Each call without an answer doubles what a history can mean.
    operationsPerKey: random.pick([6, 12]),
  };
}

/** A fault may come in the middle of something, or together with another one. */
function combineFault(random: SeededRandom, plan: Plan, fault: Fault): readonly Fault[] {
  const wild = fault.type === 'clock-rate' && plan.leaseDrift === null && random.chance(0.5);
  const plain = wild ? { ...fault, rate: random.pick([0.5, 0.8, 1.25, 2]) } : fault;
  // What people do has its own times.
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
