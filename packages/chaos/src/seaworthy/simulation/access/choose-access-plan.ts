import { SeededRandom } from '@seaworthy/core/testing';
import type { Settings } from '@seaworthy/kv-server';
import { INITIAL_SETTINGS } from '@seaworthy/kv-server/internal';

import type { Fault } from '../../../simulator/engine/plan.ts';
import type { AccessLoad, Plan } from '../plan.ts';

const EPISODES = ['restart', 'restart', 'lag', 'lag', 'depose', 'transfer', 'restore', 'recover'] as const;
const FIRST_AT_MS = 3_000;
const EPISODE_MS = 2_500;

/**
 * Whether a seed gets an `accessLoad`. This applies only to seeds without `features`, `slowClients` or episodes, and
 * every third such seed gets one.
 */
export function hasAccessLoad(seed: number): boolean {
  return seed % 9 === 3 || seed % 9 === 7;
}

/**
 * Draws a plan with an `accessLoad`. In such a plan, nodes often restore their state from a snapshot, and the leader's
 * settings often change.
 */
export function chooseAccessPlan(seed: number): Plan {
  const random = new SeededRandom(seed ^ 0xacce55);
  const size = random.pick([1, 3, 3, 3]);
  const faults: Fault[] = [];
  const events: AccessLoad['events'][number][] = [];
  const waiting = [...EPISODES];
  let atMs = FIRST_AT_MS;
  for (; waiting.length > 0; atMs += EPISODE_MS) {
    const [episode] = waiting.splice(random.below(waiting.length), 1);
    const node = 1 + random.below(size);
    const forMs = random.pick([700, 1_500]);
    const all = Array.from({ length: size }, (_, position) => position + 1);
    if (episode === 'restore') {
      events.push({ type: 'backup', atMs }, { type: 'restore', atMs: atMs + 1_000, forMs: 100, node });
      atMs += 1_000;
    } else if (episode === 'restart' || size === 1) {
      const nodes = random.chance(0.5) ? all : [node];
      faults.push({ type: 'crash', atMs, forMs: 100, nodes, survival: random.pick([null, 0, 1]) });
    } else if (episode === 'recover') {
      // The survivor then lacks changes that were acknowledged.
      faults.push({ type: 'partition', atMs, forMs: 520, isolate: [node], direction: 'both' });
      events.push({ type: 'recover', atMs: atMs + 500, forMs: 100, node, isRepeated: false });
    } else if (episode === 'transfer') faults.push({ type: 'transfer', atMs, to: 'follower' });
    // When the paused leader resumes, it finds requests with credentials that only its successor knows.
    else if (episode === 'depose') faults.push({ type: 'pause', atMs, forMs: 2_000, node: 'leader' });
    else {
      const target = random.pick(['follower', 'leader'] as const);
      faults.push(
        random.pick<Fault>([
          { type: 'partition', atMs, forMs, isolate: [target], direction: 'both' },
          { type: 'pause', atMs, forMs, node: target },
          { type: 'crash', atMs, forMs, nodes: [target], survival: 0 },
        ]),
      );
    }
  }
  return {
    seed,
    durationMs: atMs,
    size,
    spares: 0,
    link: { minDelayMs: 0.1, maxDelayMs: 1.1, loss: 0, duplication: 0, reordering: 0 },
    heartbeatMs: 100,
    electionTimeoutMs: 500,
    snapshotEveryEntries: random.pick([15, 40]),
    keepEntries: random.pick([0, 10]),
    maxAppendBytes: 262_144,
    maxLogMemoryBytes: random.pick([0, 1_000_000]),
    clients: 6,
    operationsPerSecond: 120,
    keys: 1,
    leaseDrift: random.pick([null, null, 0.1]),
    forwardProposals: random.chance(0.4),
    hasConnections: true,
    compareEveryMs: 500,
    ...random.pick([{}, { diskReadMs: 3 }, { diskReadMs: 30 }]),
    faults,
    accessLoad: {
      rules: random.pick([null, 'default', 'strict']),
      settings: [true, false, true, false].map((hasOverhead) => chooseSettings(random, hasOverhead)),
      keyBytes: random.pick([8, 20]),
      capacities: { names: random.pick([4, 5]), alarms: random.pick([1, 2]), leases: random.pick([2, 3]) },
      events,
    },
  };
}

function chooseSettings(random: SeededRandom, quotaCountsOverhead: boolean): Settings {
  return {
    ...INITIAL_SETTINGS,
    valueBytes: random.pick([12, 20]),
    sessionTtlMs: random.pick([1_000, 4_000]),
    maxSessions: random.pick([2, 5]),
    maxSessionAnswers: random.pick([2, 4]),
    historyMs: random.pick([200, 5_000]),
    historyBytes: random.pick([100, 1_000]),
    historyPoolBytes: random.pick([0, 6_000]),
    quotaCountsOverhead,
    quotaBytes: quotaCountsOverhead ? 2_400 + random.below(1_200) : 60 + random.below(60),
    maxTransactionKeys: random.pick([2, 3, 4]),
  };
}
