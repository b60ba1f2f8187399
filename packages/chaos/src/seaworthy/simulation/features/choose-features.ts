import { SeededRandom } from '@seaworthy/core/testing';
import { INITIAL_SETTINGS } from '@seaworthy/kv-server/internal';

import type { Fault } from '../../../simulator/engine/plan.ts';
import type { FeatureEvent, Features, Limits, Plan } from '../plan.ts';
import { boundSeconds } from './scenario.ts';

/** The share of seeds whose plans have {@link Features}. */
const SHARE = 1 / 8;
/**
 * The share of plans that end with a wiped cluster, among the plans that have neither access control nor a quiet
 * period.
 */
const WIPE_SHARE = 0.5;
const MINUTE_MS = 60_000;
/**
 * The lengths of quiet periods. The first three exceed the default history retention, a session's TTL and a login's
 * lifetime, respectively. The last is about two hours.
 */
const QUIET_MINUTES = [7, 20, 65, 130] as const;
const USUAL_PACE = { heartbeatMs: 100, electionTimeoutMs: 500 } as const;
/** Slow heartbeats for plans with a quiet period, because heartbeats account for most of the cost of simulating one. */
const QUIET_PACE = { heartbeatMs: 2_500, electionTimeoutMs: 7_500 } as const;
const { sessionTtlMs, maxSessions, maxSessionAnswers } = INITIAL_SETTINGS;
/**
 * The time limits are the server's defaults. Segments are small, because a full disk stops a log only when the log
 * needs a new segment.
 */
const LIMITS: Limits = {
  sessionTtlMs,
  maxSessions,
  maxSessionAnswers,
  segmentBytes: 4_096,
  spareBytes: 20_000,
  chunkBytes: 4_096,
};

type Episode =
  'restore' | 'recover' | 'wipe' | 'delete-locks' | 'rights' | 'short-fault' | 'long-fault' | 'quiet';

/**
 * The feature plan of a seed, or null for a seed that gets an ordinary plan. Uses its own random source, so
 * that ordinary plans are unaffected.
 */
export function chooseFeaturePlan(seed: number): Plan | null {
  const random = new SeededRandom(seed ^ 0xfea7);
  if (!random.chance(SHARE)) return null;
  const isQuiet = random.chance(0.2);
  const size = random.pick(isQuiet ? [1, 1, 3] : [1, 3, 3, 3, 3, 3, 5]);
  const pace = isQuiet ? QUIET_PACE : USUAL_PACE;
  const settings: Omit<Features, 'events'> = {
    nativeClients: random.pick([2, 3]),
    etcdClients: random.pick([1, 2]),
    endpoints: random.pick(['all', 'one', 'balancer']),
    hasAccessControl: random.chance(0.5),
  };
  const kinds: Episode[] = ['restore', 'restore', 'delete-locks'];
  if (size > 1) kinds.push('recover', 'recover');
  if (settings.hasAccessControl) kinds.push('rights', 'rights');
  if (!isQuiet) kinds.push('short-fault', 'short-fault');
  if (!isQuiet && size > 1) kinds.push('long-fault', 'long-fault', 'long-fault');
  const episodes = Array.from({ length: isQuiet ? 1 : 4 }, () => random.pick(kinds));
  if (isQuiet) episodes.splice(random.below(2), 0, 'quiet');
  const timeline = new Timeline(random, size, pace.electionTimeoutMs);
  for (const episode of episodes) timeline.add(episode);
  // A wipe comes last, because revisions and ids cannot be checked after a wipe.
  if (!isQuiet && !settings.hasAccessControl && random.chance(WIPE_SHARE)) timeline.add('wipe');
  return {
    seed,
    durationMs: timeline.endMs,
    size,
    spares: 0,
    link: { minDelayMs: 0.1, maxDelayMs: 1.1, loss: 0, duplication: 0, reordering: 0 },
    ...pace,
    snapshotEveryEntries: random.pick([40, 40, 40, 100_000]),
    keepEntries: random.pick([0, 10]),
    maxAppendBytes: 262_144,
    maxLogMemoryBytes: 1_000_000,
    clients: 1,
    operationsPerSecond: 1,
    keys: random.pick([2, 10]),
    leaseDrift: random.pick([null, null, 0.1]),
    forwardProposals: random.chance(0.4),
    limits: LIMITS,
    hasConnections: true,
    faults: timeline.faults,
    features: { ...settings, events: timeline.events },
  };
}

/**
 * Schedules episodes one after the other, so that the cluster is mostly available and the liveness checks
 * apply.
 */
class Timeline {
  readonly faults: Fault[] = [];
  readonly events: FeatureEvent[] = [];
  readonly #random: SeededRandom;
  readonly #size: number;
  readonly #electionTimeoutMs: number;
  #nowMs: number;

  constructor(random: SeededRandom, size: number, electionTimeoutMs: number) {
    this.#random = random;
    this.#size = size;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#nowMs = 3 * electionTimeoutMs + 3_000;
    this.events.push({ type: 'backup', atMs: this.#reserve(2_000) });
  }

  get endMs(): number {
    return this.#nowMs;
  }

  add(episode: Episode): void {
    const random = this.#random;
    switch (episode) {
      case 'restore':
      case 'recover':
        this.#rebuild(episode);
        break;
      case 'wipe': {
        const forMs = random.pick([100, 1_000, 7_000]);
        this.events.push({ type: 'wipe', atMs: this.#reserve(forMs + 8_000), forMs });
        break;
      }
      case 'delete-locks':
        for (let round = 0; round < 3; round++)
          this.events.push({
            type: 'delete-locks',
            atMs: this.#reserve(1_500),
            share: random.pick([0.5, 1]),
          });
        break;
      case 'rights':
        this.events.push({ type: 'revoke', atMs: this.#reserve(3_000) });
        this.events.push({ type: 'grant', atMs: this.#reserve(1_000) });
        break;
      case 'short-fault':
        this.#shortFault();
        break;
      case 'long-fault':
        this.#longFault();
        break;
      case 'quiet': {
        // A leader sends several heartbeats a second, so only a single node can afford hours of virtual time.
        const forMs = (this.#size === 1 ? random.pick(QUIET_MINUTES) : QUIET_MINUTES[0]) * MINUTE_MS;
        this.events.push({ type: 'quiet', atMs: this.#reserve(forMs + 5_000), forMs });
        break;
      }
    }
    this.#reserve(random.below(2_000));
  }

  #rebuild(type: 'restore' | 'recover'): void {
    const random = this.#random;
    const node = 1 + random.below(this.#size);
    if (type === 'restore' && random.chance(0.5))
      this.events.push({ type: 'backup', atMs: this.#reserve(2_000) });
    // The survivor then lacks writes that clients have seen.
    if (type === 'recover' && random.chance(0.7)) {
      // A leader that is cut off also has entries that were never committed.
      if (random.chance(0.5)) this.faults.push({ type: 'transfer', atMs: this.#reserve(1_000), to: node });
      this.faults.push({
        type: 'partition',
        atMs: this.#reserve(3_000),
        forMs: 3_020,
        isolate: [node],
        direction: 'both',
      });
    }
    for (const isRepeated of random.chance(0.4) ? [false, true] : [false]) {
      const forMs = random.pick([100, 100, 1_000, 7_000]);
      const atMs = this.#reserve(forMs + 2 * this.#electionTimeoutMs + 5_000);
      this.events.push(
        type === 'restore' ? { type, atMs, forMs, node } : { type, atMs, forMs, node, isRepeated },
      );
    }
  }

  #shortFault(): void {
    const random = this.#random;
    const forMs = random.pick([300, 1_500, 3_000]);
    const atMs = this.#reserve(forMs + 1_000);
    const node = random.pick(['leader', 'leader', 'random'] as const);
    const when = random.pick(['write', 'sync'] as const);
    // Sample shortly before the fault ends, when the affected node is furthest behind.
    this.events.push({ type: 'sample-backups', atMs: atMs + forMs - 100 });
    this.faults.push(
      random.pick<Fault>([
        { type: 'crash', atMs, forMs, nodes: [node], survival: random.pick([null, 0, 1]), when },
        { type: 'partition', atMs, forMs, isolate: [node], direction: random.pick(['both', 'in', 'out']) },
        { type: 'pause', atMs, forMs, node, when },
      ]),
    );
  }

  /** Disables one node for longer than a watch may stay silent. */
  #longFault(): void {
    const random = this.#random;
    // The fault needs extra time: a stall takes 5 s to begin, and a watch must then have time to connect to the stalled
    // node.
    const forMs = 1_000 * (boundSeconds(this.#electionTimeoutMs) + 13);
    const atMs = this.#reserve(forMs + 2_000);
    const node = 1 + random.below(this.#size);
    this.events.push({ type: 'sample-backups', atMs: atMs + 4_000 });
    // A full disk alone does not stall a follower, which still applies entries from memory. It stalls only once it has
    // missed so many entries that it needs a snapshot.
    const stall: readonly Fault[] = [
      { type: 'partition', atMs, forMs: 5_000, isolate: [node], direction: 'both' },
      { type: 'disk-full', atMs, forMs, node },
    ];
    this.faults.push(
      ...random.pick<readonly Fault[]>([
        stall,
        random.chance(0.5) ? stall : [{ type: 'disk-full', atMs, forMs, node: 'follower' }],
        [{ type: 'crash', atMs, forMs, nodes: ['follower'], survival: 0 }],
        [{ type: 'partition', atMs, forMs, isolate: ['follower'], direction: 'both' }],
      ]),
    );
  }

  /** Reserves `ms` on the timeline and returns the start of that interval. */
  #reserve(ms: number): number {
    this.#nowMs += ms;
    return this.#nowMs - ms;
  }
}
