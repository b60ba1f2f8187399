import { SeededRandom } from '@seaworthy/core/testing';

import type { Fault, Moment, ClusterPlan } from '../plan.ts';

/** The trigger points that a node without peers reaches. */
const SINGLE_NODE_MOMENTS: readonly Moment[] = ['write', 'sync', 'rename'];
const STEERED_PER_RUN = 2;

/**
 * Adapts the faults of a plan that starts with one node. A partition, a leadership transfer or the crash of a follower
 * has no effect on such a cluster, and a run that exercised nothing has no verdict. Faults that need a peer are
 * therefore replaced, up to the time at which a peer may have joined. One crash is always added.
 */
export function singleNodeFaults(plan: ClusterPlan, faults: readonly Fault[]): readonly Fault[] {
  const random = new SeededRandom(plan.seed ^ 0xa10e);
  const growsAtMs = Math.min(...faults.filter(addsMember).map(({ atMs }) => atMs));
  const anyTime = (): number => 2_000 + random.below(Math.max(1, plan.durationMs - 8_000));
  return [
    ...faults.map((fault) => (fault.atMs < growsAtMs ? withoutPeers(random, fault) : fault)),
    crash(random, anyTime()),
    ...Array.from({ length: STEERED_PER_RUN }, () => ({
      ...chooseDamage(random, anyTime()),
      when: random.pick(SINGLE_NODE_MOMENTS),
    })),
  ];
}

function addsMember(fault: Fault): boolean {
  if (fault.type === 'join') return fault.node > 1;
  return fault.type === 'membership' && [...fault.add, ...fault.addLearners].some((node) => node > 1);
}

function withoutPeers(random: SeededRandom, fault: Fault): Fault {
  const aimed = aimAtOneNode(random, fault);
  return fault.when === undefined ? aimed : { ...aimed, when: random.pick(SINGLE_NODE_MOMENTS) };
}

function aimAtOneNode(random: SeededRandom, fault: Fault): Fault {
  switch (fault.type) {
    case 'partition':
    case 'transfer':
      return chooseDamage(random, fault.atMs);
    case 'crash':
      return { ...fault, nodes: [1] };
    case 'pause':
    case 'clock-rate':
    case 'clock-jump':
    case 'slow-disk':
    case 'snapshot':
      return { ...fault, node: 1 };
    default:
      return fault;
  }
}

/** Never corrupts the disk, because a single node has no second copy to repair it from. */
function chooseDamage(random: SeededRandom, atMs: number): Fault {
  const type = random.pick(['crash', 'crash', 'disk-full', 'sync-failure'] as const);
  if (type === 'crash') return crash(random, atMs);
  return type === 'disk-full'
    ? { type, atMs, forMs: random.pick([100, 1_200]), node: 1 }
    : { type, atMs, node: 1 };
}

function crash(random: SeededRandom, atMs: number): Fault {
  return {
    type: 'crash',
    atMs,
    forMs: random.pick([50, 400]),
    nodes: [1],
    survival: random.pick([0, 0.5, 1]),
  };
}
