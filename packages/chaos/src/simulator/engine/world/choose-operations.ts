import { SeededRandom } from '@seaworthy/core/testing';

import type { Fault, ClusterPlan, Target } from '../plan.ts';
import { outgrownExpect } from './launch-options.ts';

/** What operators do, by mistake and on purpose. */
export const OPERATIONS = ['emptied-disk', 'old-disk', 'copied-disk', 'wrong-list', 'members'] as const;

export type Operation = (typeof OPERATIONS)[number];

/** Chooses what the operators do at `atMs`. They may make two membership changes at the same time. */
export function chooseOperation(
  random: SeededRandom,
  plan: ClusterPlan,
  operation: Operation,
  atMs: number,
): readonly Fault[] {
  const any = (): number => 1 + random.below(plan.size + plan.spares);
  const target = (): Target => random.pick<Target>(['leader', 'follower', 'lagging', 'random', any()]);
  const forMs = random.pick([100, 400, 1_200, 4_000]);
  switch (operation) {
    case 'emptied-disk': {
      const nodes = Array.from({ length: random.pick([1, 1, plan.size]) }, any);
      return [{ type: 'emptied-disk', atMs, forMs, nodes }];
    }
    case 'old-disk': {
      const copiedMs = Math.max(500, atMs - random.pick([10, 1_000, 10_000]));
      return [{ type: 'old-disk', atMs, forMs, node: target(), copiedMs }];
    }
    case 'copied-disk':
      return [{ type: 'copied-disk', atMs, forMs: 3_000, node: target() }];
    case 'wrong-list':
      return [
        {
          type: 'wrong-list',
          atMs,
          forMs,
          node: target(),
          list: random.pick(['none', 'old', 'strange'] as const),
        },
      ];
    case 'members':
      return Array.from({ length: random.pick([1, 1, 2]) }, () => chooseChange(random, plan, atMs, target));
  }
}

/**
 * Draws outages for a cluster whose DNS name resolves to more nodes than `--expect`. As many nodes as `--expect` lose
 * their disks and restart, while the nodes with data are down, partitioned, or slow to read their disks. The empty
 * nodes are then numerous enough to bootstrap a second cluster, but must not do so.
 */
export function chooseOutages(plan: ClusterPlan): readonly Fault[] {
  const expect = outgrownExpect(plan);
  if (expect === null) return [];
  const random = new SeededRandom(plan.seed ^ 0xd25);
  const others = Array.from({ length: plan.size }, (_, position) => position + 1);
  const emptied = Array.from({ length: expect }, () => others.splice(random.below(others.length), 1)).flat();
  const atMs = 3_000 + random.below(Math.max(1, Math.floor(plan.durationMs / 2) - 5_000));
  const loss: Fault = { type: 'emptied-disk', atMs, forMs: 100, nodes: emptied };
  const outage = { atMs: atMs + 1, forMs: 5_000 };
  switch (random.pick(['down', 'cut off', 'reading'] as const)) {
    case 'down':
      return [loss, { type: 'crash', ...outage, nodes: others, survival: 1 }];
    case 'cut off':
      return [loss, { type: 'partition', ...outage, isolate: emptied, direction: 'both' }];
    case 'reading':
      return [
        loss,
        ...others.map((node): Fault => ({ type: 'slow-disk', ...outage, node, factor: 1_000 })),
        { type: 'crash', ...outage, forMs: 50, nodes: others, survival: 1 },
      ];
  }
}

function chooseChange(random: SeededRandom, plan: ClusterPlan, atMs: number, target: () => Target): Fault {
  // A removed node can join again later.
  if (random.chance(0.5)) {
    const invited = random.chance(0.4);
    return {
      type: 'join',
      atMs,
      node: 1 + random.below(plan.size + plan.spares),
      as: random.pick(['voter', 'voter', 'learner'] as const),
      invited,
      replaces: invited && random.chance(0.5) ? target() : null,
    };
  }
  return {
    type: 'member',
    atMs,
    change: random.pick(['remove', 'remove', 'promote', 'lead'] as const),
    member: target(),
  };
}
