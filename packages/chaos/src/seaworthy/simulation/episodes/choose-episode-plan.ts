import { SeededRandom } from '@seaworthy/core/testing';

import type { Fault } from '../../../simulator/engine/plan.ts';
import type { Limits, Plan } from '../plan.ts';
import { chooseQuietWork } from '../quiet/choose-quiet-work.ts';
import { EPISODES, type EpisodeKind, type Roles } from './episodes.ts';

const EVERY_SEEDS = 3;
const KINDS = Object.keys(EPISODES) as readonly EpisodeKind[];
const EPISODES_PER_PLAN = 6;
const FIRST_AT_MS = 2_000;
/**
 * How long before an episode leadership is transferred to a known node. The episode's faults can then refer to the
 * nodes by number.
 */
const TRANSFER_MS = 300;

/** Whether a seed without `features` and `slowClients` gets a plan of episodes. */
export function hasEpisodes(seed: number): boolean {
  return seed % EVERY_SEEDS === EVERY_SEEDS - 1;
}

/**
 * A short plan whose faults come in episodes. Independent faults hardly ever combine in the way that rare code paths
 * need, such as a damaged log on one follower while the other lags and the leader is gone. The main kind of episode
 * rotates with the seed.
 */
export function chooseEpisodePlan(seed: number): Plan {
  const random = new SeededRandom(seed ^ 0xe915);
  const main = KINDS[Math.floor(seed / EVERY_SEEDS) % KINDS.length] as EpisodeKind;
  const size = random.chance(main === 'damage' ? 0.6 : main === 'truncation' ? 0.4 : 0.1) ? 5 : 3;
  // Resumption needs a large state, because an interrupted snapshot transfer is resumed only if a whole 256 KiB chunk
  // has arrived.
  const hasLargeState = main === 'resumption';
  // Two damaged nodes need each other's salvaged entries only if no snapshot has replaced those entries.
  const keepsLog = hasLargeState || (main === 'damage' && size === 5);
  const faults: Fault[] = [];
  const lostAnswers: NonNullable<Plan['lostAnswers']>[number][] = [];
  // Throughout the run, only the disks of one fixed minority are damaged, so that a majority still has the lost
  // entries.
  const fragile = shuffle(random, numbersTo(size)).slice(0, (size - 1) / 2);
  // No membership changes with disk damage: removing the intact nodes would lose committed entries.
  const others = KINDS.filter((kind) => kind !== (main === 'membership' ? 'damage' : 'membership'));
  let atMs = FIRST_AT_MS;
  // The answers are lost from the start, so the clients cannot even open their sessions at first.
  if (main === 'session' && random.chance(0.3)) {
    lostAnswers.push({ atMs: 0, forMs: 3_500 });
    atMs += 2_500;
  }
  for (let count = 0; count < EPISODES_PER_PLAN; count++) {
    const roles = chooseRoles(random, size, fragile);
    const episode = EPISODES[random.chance(0.7) ? main : random.pick(others)](random, roles);
    const later = <Timed extends { readonly atMs: number }>(timed: Timed): Timed => ({
      ...timed,
      atMs: atMs + timed.atMs,
    });
    faults.push(
      later({ type: 'transfer', atMs: -TRANSFER_MS, to: roles.leader }),
      ...episode.faults.map(later),
    );
    lostAnswers.push(...(episode.lostAnswers ?? []).map(later));
    atMs += episode.forMs + random.pick([700, 1_200, 2_600]);
  }
  const valueBytes = hasLargeState ? 30_000 : random.pick([0, 400, 400, 5_000]);
  const limits = chooseLimits(random, valueBytes, main === 'session' || random.chance(0.5));
  const minDelayMs = random.pick([0.1, 2]);
  return {
    seed,
    durationMs: atMs,
    size,
    spares: main === 'membership' ? 1 : 0,
    link: {
      minDelayMs,
      maxDelayMs: minDelayMs + random.pick([1, 5, 20]),
      loss: 0,
      duplication: random.pick([0, 0, 0.05]),
      reordering: random.pick([0, 0, 1]),
    },
    electionTimeoutMs: 500,
    heartbeatMs: 100,
    snapshotEveryEntries: keepsLog
      ? 100_000
      : random.pick(main === 'snapshot' ? [10, 40] : [20, 150, 100_000]),
    keepEntries: random.pick([0, 0, 5]),
    maxAppendBytes: random.pick([1, 200, 262_144, 262_144]),
    maxLogMemoryBytes: random.pick([0, 4_000, 1_000_000]),
    // With ten clients, each of three nodes has a client that writes to it directly.
    clients: 10,
    operationsPerSecond: hasLargeState ? 40 : random.pick([40, 80]),
    keys: 5,
    leaseDrift: random.pick([null, null, null, 0.1]),
    forwardProposals: random.chance(main === 'snapshot' ? 1 : 0.7),
    lulls: main === 'snapshot' ? 5 : 12,
    ...(random.chance(0.5) && { scrubEveryMs: random.pick([450, 1_500, 1_500]) }),
    limits,
    load: {
      pipeline: random.pick(main === 'session' ? [3, 8] : [1, 1, 3]),
      peakEvery: main === 'session' ? 2 : 4,
      impatience: random.pick([0, 0.05, main === 'session' ? 0.5 : 0]),
      valueBytes,
      operationsPerKey: 6,
      // With very few answers per session, later writes can fill the session. An earlier write is then refused until
      // its deadline, so retries cannot be checked.
      checksRetries: limits.maxSessionAnswers > 2,
    },
    keysLoad: { clients: 3, operationsPerSecond: 6, keys: 3, bulk: 0, compaction: 0 },
    lostAnswers,
    hasAudits: true,
    quietWork: chooseQuietWork(seed, limits),
    faults,
  };
}

function chooseLimits(random: SeededRandom, valueBytes: number, hasTightSessions: boolean): Limits {
  const sessions = random.pick<Partial<Limits>>([
    { sessionTtlMs: 300 },
    { sessionTtlMs: 1_000 },
    { maxSessions: 3 },
    { maxSessionAnswers: 2 },
    // Ten answers without values use exactly this much memory.
    { maxAnswerMemoryBytes: 1_280 },
  ]);
  return {
    // Some segments must be large enough to hold further records after a long value.
    segmentBytes: random.pick(valueBytes > 4_096 ? [4_096, 65_536, 65_536] : [4_096, 4_096, 16_384]),
    sessionTtlMs: 900_000,
    maxSessions: 4_096,
    maxSessionAnswers: 16_384,
    spareBytes: random.pick([0, 20_000]),
    chunkBytes: random.pick([256, 4_096]),
    ...(hasTightSessions && sessions),
  };
}

function chooseRoles(random: SeededRandom, size: number, fragile: readonly number[]): Roles {
  const all = numbersTo(size);
  const [leader = 1, ...sound] = shuffle(
    random,
    all.filter((node) => !fragile.includes(node)),
  );
  return { all, leader, fragile, sound, follower: random.pick([...fragile, ...sound]) };
}

function numbersTo(count: number): readonly number[] {
  return Array.from({ length: count }, (_, position) => position + 1);
}

function shuffle(random: SeededRandom, items: readonly number[]): number[] {
  const left = [...items];
  return items.flatMap(() => left.splice(random.below(left.length), 1));
}
