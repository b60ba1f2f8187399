import { SeededRandom } from '@seaworthy/core/testing';

import type { ClusterPlan } from '../../simulator/engine/plan.ts';
import type { KeysLoad, Limits, Load, Plan } from './plan.ts';
import { chooseQuietWork } from './quiet/choose-quiet-work.ts';

/**
 * Draws the store-specific part of a plan: tight limits, slow disk reads, clients that pipeline and cancel calls,
 * ordered keys and the quiet phase.
 */
export function chooseLoads(
  random: SeededRandom,
  plan: ClusterPlan,
): Pick<Plan, 'limits' | 'load' | 'keysLoad' | 'diskReadMs' | 'quietWork'> {
  const keys = new SeededRandom(plan.seed ^ 0x6b65);
  const keysLoad = chooseKeysLoad(keys);
  const history = chooseHistory(keys, keysLoad);
  // These draws have their own random source, so that the rest of the plan is unaffected.
  const extras = new SeededRandom(plan.seed ^ 0xd15c);
  const reads = extras.pick([{}, {}, { diskReadMs: 3 }, { diskReadMs: 30 }]);
  const answers = extras.pick([{}, {}, { maxSessionAnswerBytes: 64 }]);
  const limits = random.chance(0.5) ? { ...chooseLimits(random), ...history, ...answers } : null;
  const load = random.chance(0.5) ? chooseLoad(random, plan.link.reordering > 0) : null;
  const quietWork = chooseQuietWork(plan.seed, limits);
  return { ...(limits && { limits }), ...(load && { load }), keysLoad, ...reads, quietWork };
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
 * Avoids very long values on a link that reorders messages. Such a value is split into many messages, and each of them
 * would be retransmitted repeatedly.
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
