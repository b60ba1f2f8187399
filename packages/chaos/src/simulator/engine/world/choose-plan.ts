import { SeededRandom } from '@seaworthy/core/testing';

import type { ClusterPlan, LinkQuality } from '../plan.ts';
import { chooseFaults } from './choose-faults.ts';
import { addStress, type ChooseOwn } from './choose-stress.ts';
import { DEFAULTS } from '../../../util/defaults.ts';

const ELECTION_TIMEOUT_MS = 500;

/**
 * Draws a cluster and its faults from a seed. It first draws which kinds of fault occur at all, so that runs differ in
 * character and not only in detail ("swarm testing", Groce et al., ISSTA 2012). `chooseOwn` is not called if
 * `overrides` has `faults`.
 */
export function chooseClusterPlan(
  seed: number,
  overrides: Partial<ClusterPlan> = {},
  chooseOwn: ChooseOwn = () => ({}),
): ClusterPlan {
  const random = new SeededRandom(seed);
  const size = overrides.size ?? random.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 7]);
  const durationMs = overrides.durationMs ?? DEFAULTS.sim.durationMs;
  const spares = random.pick([0, 0, 1, 2]);
  const base: ClusterPlan = {
    seed,
    durationMs,
    size,
    spares,
    link: chooseLink(random),
    electionTimeoutMs: ELECTION_TIMEOUT_MS,
    heartbeatMs: 100,
    snapshotEveryEntries: random.pick([20, 100, 500, 100_000]),
    keepEntries: random.pick([0, 5, 50]),
    maxAppendBytes: random.pick([1, 200, 4_000, 262_144]),
    clients: random.pick([3, 5, 8]),
    operationsPerSecond: random.pick([10, 30, 60]),
    keys: random.pick([2, 5, 10]),
    leaseDrift: random.pick([null, null, 0.1]),
    forwardProposals: random.chance(0.4),
    maxLogMemoryBytes: random.pick([0, 4_000, 1_000_000]),
    faults: [],
  };
  const plan = { ...base, ...overrides };
  if (overrides.faults !== undefined) return plan;
  // Operators have their own random source, so that adding operators to a plan does not change its faults.
  const operatorRandom = new SeededRandom(seed ^ 0x0b5);
  const operated = chooseOperators(operatorRandom, plan, overrides);
  return {
    ...addStress({ ...operated, faults: chooseFaults(random, operated, operatorRandom) }, chooseOwn),
    ...overrides,
  };
}

function chooseOperators(
  operatorRandom: SeededRandom,
  plan: ClusterPlan,
  overrides: Partial<ClusterPlan>,
): ClusterPlan {
  const changedBy = operatorRandom.pick(['programs', 'operators'] as const);
  const byName = operatorRandom.chance(0.3);
  const spares = changedBy === 'operators' ? Math.max(1, plan.spares) : plan.spares;
  // Without this draw, the seeds that tests and planted bugs rely on would get other operator actions.
  operatorRandom.chance(0.5);
  return { ...plan, changedBy, byName, spares, ...overrides };
}

function chooseLink(random: SeededRandom): LinkQuality {
  const minDelayMs = random.pick([0.1, 0.5, 2]);
  const bad = random.chance(0.6);
  return {
    minDelayMs,
    maxDelayMs: minDelayMs + random.pick([0.5, 3, 30, 120]),
    loss: bad ? random.pick([0, 0.01, 0.05, 0.2]) : 0,
    duplication: bad ? random.pick([0, 0.01, 0.1]) : 0,
    reordering: bad ? random.pick([0, 1]) : 0,
  };
}
