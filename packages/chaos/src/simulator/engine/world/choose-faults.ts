import type { SeededRandom } from '@seaworthy/core/testing';

import type { Fault, ClusterPlan, Target } from '../plan.ts';
import { chooseOperation, OPERATIONS, type Operation } from './choose-operations.ts';

type Kind =
  | 'partition'
  | 'crash'
  | 'pause'
  | 'clock'
  | 'slow-disk'
  | 'damage'
  | 'disk-full'
  | 'sync-failure'
  | 'transfer'
  | 'snapshot'
  | 'membership';

const KINDS: readonly Kind[] = [
  'partition',
  'crash',
  'pause',
  'clock',
  'slow-disk',
  'damage',
  'disk-full',
  'sync-failure',
  'transfer',
  'snapshot',
  'membership',
];

/** Faults that usually change the leader. */
const DISRUPTIVE: readonly Kind[] = ['crash', 'partition', 'transfer'];

/** Generates the faults and operator actions of a run. The operator actions are drawn from `operatorRandom`. */
export function chooseFaults(
  random: SeededRandom,
  plan: ClusterPlan,
  operatorRandom: SeededRandom,
): readonly Fault[] {
  const enabled = KINDS.filter(() => random.chance(0.4)).filter(
    (kind) => kind !== 'membership' || plan.changedBy !== 'operators',
  );
  const hasDamage = enabled.includes('damage');
  const operations =
    plan.changedBy === 'operators' ? OPERATIONS.filter(() => operatorRandom.chance(0.5)) : [];
  // No membership changes with disk damage: removing the intact nodes would lose committed entries.
  const kinds = enabled.filter((kind) => kind !== 'membership' || !hasDamage);
  const safe = operations.filter((operation) => operation !== 'members' || !hasDamage);
  // A run without any recovery or new election proves little.
  if (!kinds.some((kind) => DISRUPTIVE.includes(kind)))
    kinds.push(plan.size === 1 ? 'crash' : random.pick(DISRUPTIVE));
  const faults: Fault[] = [];
  const everyMs = random.pick([1_000, 3_000, 8_000]);
  // Disk faults hit the same node throughout the run, so that a majority still has the data that this node loses.
  const fragile = 1 + random.below(plan.size);
  for (let atMs = 2_000; atMs < plan.durationMs - 5_000; atMs += 200 + random.below(2 * everyMs)) {
    const fault = chooseFault(random, plan, random.pick(kinds), atMs, fragile);
    if (fault !== null) faults.push(fault);
  }
  return [...faults, ...chooseOperations(operatorRandom, plan, safe)];
}

/** Generates operator actions, starting as early as the bootstrap. */
function chooseOperations(
  operatorRandom: SeededRandom,
  plan: ClusterPlan,
  operations: readonly Operation[],
): readonly Fault[] {
  if (operations.length === 0) return [];
  const faults: Fault[] = [];
  const everyMs = operatorRandom.pick([2_000, 5_000]);
  for (
    let atMs = operatorRandom.below(3_000);
    atMs < plan.durationMs - 5_000;
    atMs += 200 + operatorRandom.below(2 * everyMs)
  )
    faults.push(...chooseOperation(operatorRandom, plan, operatorRandom.pick(operations), atMs));
  return faults;
}

function chooseFault(
  random: SeededRandom,
  plan: ClusterPlan,
  kind: Kind,
  atMs: number,
  fragile: number,
): Fault | null {
  const target = (): Target =>
    random.pick<Target>(['leader', 'leader', 'follower', 'lagging', 'random', 'random']);
  const forMs = random.pick([100, 400, 1_200, 4_000]);
  const keepsMajority = plan.size >= 3;
  switch (kind) {
    case 'partition': {
      const isolate = Array.from({ length: 1 + random.below(Math.max(1, plan.size - 1)) }, target);
      const direction = random.pick(['both', 'both', 'in', 'out'] as const);
      return { type: 'partition', atMs, forMs, isolate, direction };
    }
    case 'crash': {
      const allNodes = random.chance(0.15);
      const nodes = allNodes
        ? Array.from({ length: plan.size }, (_, position) => position + 1)
        : Array.from({ length: 1 + random.below(2) }, target);
      return { type: 'crash', atMs, forMs, nodes, survival: random.pick([null, 0, 0.5, 1]) };
    }
    case 'pause':
      return { type: 'pause', atMs, forMs, node: target() };
    case 'clock':
      if (random.chance(0.5))
        return { type: 'clock-jump', atMs, node: target(), byMs: random.pick([-60_000, -300, 300, 60_000]) };
      return {
        type: 'clock-rate',
        atMs,
        forMs: 4 * forMs,
        node: target(),
        rate: random.pick([0.92, 0.97, 1.03, 1.08]),
      };
    case 'slow-disk':
      return { type: 'slow-disk', atMs, forMs, node: target(), factor: random.pick([5, 50, 400]) };
    case 'damage':
      if (!keepsMajority) return null;
      return {
        type: random.pick(['bit-rot', 'torn-write', 'misdirected-write'] as const),
        atMs,
        node: fragile,
      };
    case 'disk-full':
      return keepsMajority ? { type: 'disk-full', atMs, forMs, node: fragile } : null;
    case 'sync-failure':
      return keepsMajority ? { type: 'sync-failure', atMs, node: fragile } : null;
    case 'transfer':
      return { type: 'transfer', atMs, to: random.pick<Target>(['follower', 'lagging', 'random']) };
    case 'snapshot':
      return { type: 'snapshot', atMs, node: target() };
    case 'membership':
      return chooseMembership(random, plan, atMs);
  }
}

function chooseMembership(random: SeededRandom, plan: ClusterPlan, atMs: number): Fault {
  const any = (): number => 1 + random.below(plan.size + plan.spares);
  const some = (most: number): number[] => Array.from({ length: random.below(most + 1) }, any);
  const remove = random.chance(0.6) ? [random.pick<Target>(['leader', 'follower', any()])] : [];
  return { type: 'membership', atMs, add: some(2), addLearners: random.chance(0.3) ? some(1) : [], remove };
}
