import { SeededRandom } from '@seaworthy/core/testing';

import { chooseFeaturePlan } from '../features/choose-features.ts';
import type { LinkQuality, Plan } from '../plan.ts';
import { chooseFaults } from './choose-faults.ts';
import { addStress } from './choose-stress.ts';
import { chooseTransactionLoad } from './choose-transactions.ts';

const ELECTION_TIMEOUT_MS = 500;

/** Draws everything about a run from its seed. Without overrides, some seeds get plans with `features`. */
export function choosePlan(seed: number, overrides: Partial<Plan> = {}): Plan {
  const featurePlan = Object.keys(overrides).length === 0 ? chooseFeaturePlan(seed) : null;
  if (featurePlan !== null) return featurePlan;
  const transactionLoad = overrides.faults === undefined ? chooseTransactionLoad(seed) : undefined;
  return {
    ...chooseOrdinaryPlan(seed, overrides),
    ...(transactionLoad && { transactionLoad }),
    ...overrides,
  };
}

/**
 * Draws a plan without `features` and `transactionLoad`. Which kinds of fault happen at all is drawn first, so that
 * runs differ in character and not only in detail ("swarm testing", Groce et al., ISSTA 2012).
 */
export function chooseOrdinaryPlan(seed: number, overrides: Partial<Plan>): Plan {
  const random = new SeededRandom(seed);
  const size = overrides.size ?? random.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 7]);
  const durationMs = overrides.durationMs ?? 60_000;
  const spares = random.pick([0, 0, 1, 2]);
  const base: Plan = {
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
  // Operators have their own random source, so that the faults are the same with and without them.
  const operatorRandom = new SeededRandom(seed ^ 0x0b5);
  const operated = chooseOperators(operatorRandom, plan, overrides);
  return {
    ...addStress({ ...operated, faults: chooseFaults(random, operated, operatorRandom) }),
    ...overrides,
  };
}

function chooseOperators(operatorRandom: SeededRandom, plan: Plan, overrides: Partial<Plan>): Plan {
  const changedBy = operatorRandom.pick(['programs', 'operators'] as const);
  const byName = operatorRandom.chance(0.3);
  const spares = changedBy === 'operators' ? Math.max(1, plan.spares) : plan.spares;
  const isOld = operatorRandom.chance(0.15);
  return { ...plan, changedBy, byName, isOld, spares, ...overrides };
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
