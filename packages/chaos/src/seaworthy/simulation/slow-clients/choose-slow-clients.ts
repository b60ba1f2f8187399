import { SeededRandom } from '@seaworthy/core/testing';

import type { Fault } from '../../../simulator/engine/plan.ts';
import type { Plan } from '../plan.ts';

/** Among the seeds without `features`, the share whose plans have `slowClients`. */
const SHARE = 1 / 16;
const MAX_VALUE_BYTES = 1_000_000;

/** Uses its own random source, so that the plans of all other seeds are unaffected. */
export function hasSlowClients(seed: number): boolean {
  return new SeededRandom(seed ^ 0x510c).chance(SHARE);
}

/**
 * Draws a plan with `slowClients`. Its outages are placed close together, because the properties are checked only
 * outside of outages.
 */
export function chooseSlowClientsPlan(seed: number): Plan {
  const random = new SeededRandom(seed ^ 0x11e5);
  const bitsPerSecond = random.pick([256_000, 1_000_000, 1_000_000, 4_000_000]);
  const transferSeconds = random.pick([0.08, 0.5, 2, 8]);
  const atMs = 8_000 + random.below(25_000);
  const timing = { atMs: atMs + random.below(4_000), forMs: random.pick([300, 3_000, 7_000]) };
  const fault = random.pick<Fault>([
    { type: 'crash', ...timing, nodes: ['leader'], survival: random.pick([null, 0, 1]) },
    { type: 'pause', ...timing, node: 'leader' },
    { type: 'partition', ...timing, isolate: ['leader'], direction: 'both' },
  ]);
  return {
    seed,
    durationMs: 50_000,
    size: fault.type === 'partition' ? 3 : random.pick([1, 3]),
    spares: 0,
    link: { minDelayMs: 0.1, maxDelayMs: 1.1, loss: 0, duplication: 0, reordering: 0 },
    heartbeatMs: 100,
    electionTimeoutMs: 500,
    snapshotEveryEntries: 100_000,
    keepEntries: 10,
    maxAppendBytes: 262_144,
    maxLogMemoryBytes: 4_000_000,
    clients: 1,
    operationsPerSecond: 1,
    keys: 1,
    leaseDrift: null,
    forwardProposals: random.chance(0.4),
    hasConnections: true,
    faults: random.chance(0.5) ? [fault] : [],
    slowClients: {
      bitsPerSecond,
      roundTripMs: random.pick([20, 300, 300, 700]),
      valueBytes: Math.min(MAX_VALUE_BYTES, (transferSeconds * bitsPerSecond) / 8),
      parallelCalls: random.pick(transferSeconds < 0.5 ? [6, 80] : [1, 3, 6]),
      waiters: random.pick([3, 20, 100]),
      cuts: random.chance(0.7) ? [{ atMs, forMs: random.pick([1_500, 7_000, 12_000]) }] : [],
    },
  };
}
