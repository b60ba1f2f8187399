// Draws the plan of a random round. All random choices are made here, so a stored round strikes in the same way when it
// is replayed.
import type { Random } from '../../../../util/random.ts';
import type { CrashPoint } from '../../../environment/controls/disk/disks.ts';
import type { OptionalStep, PlanContext, Target, TargetPlan } from '../../interface/fault.ts';
import type { RoundGroup, RoundScope } from './round-scope.ts';

export const KINDS = ['kill', 'pause', 'partition', 'delay', 'clock'] as const;
export type StrikeKind = (typeof KINDS)[number];

/** How a partition cuts its node off. `links` cuts randomly chosen links of the whole group. */
export const SHAPES = ['both', 'deaf', 'mute', 'links'] as const;
export type Shape = (typeof SHAPES)[number];

/** One injection within a round. */
export interface Strike {
  /**
   * The time between the end of the previous strike of this kind and this strike. If it is 0 for a partition, that
   * partition replaces the previous one without a heal in between.
   */
  readonly afterMs: number;
  readonly lengthMs: number;
  readonly target: Target;
  /** For a kill: how many nodes it hits, if more than one. */
  readonly share?: 'majority' | 'all';
  readonly losesPower?: boolean;
  /** For a kill: the point in the node's disk writes at which the node is killed. */
  readonly crashPoint?: CrashPoint;
  readonly shape?: Shape;
  /** For a delay: how long messages to the node are delayed. For a clock: how far it jumps. */
  readonly byMs?: number;
}

/** `target` chooses the role whose nodes the round hits. */
export interface RoundPlan extends TargetPlan {
  /** With `minority`, the strikes never disable a majority of that role at the same time. */
  readonly reach: RoundGroup['reach'];
  /** The strikes of each kind. A list begins again if the round outlasts it. */
  readonly strikes: Readonly<Partial<Record<StrikeKind, readonly Strike[]>>>;
  /** The kinds of steps that shrinking has left out. */
  readonly without?: readonly OptionalStep[];
}

export const ROUND_MS = 10_000;

/** These ranges suit an election timeout of up to a second. They are scaled up for a longer timeout. */
const RANGES_MS = {
  first: [100, 2000],
  after: [200, 3000],
  length: [200, 5000],
  clockJump: [100, 60_000],
  /** A longer delay would only break the connections. */
  delay: [5, 1500],
} as const;
const LEADER_SHARE = 1 / 2;
const NO_HEAL_SHARE = 0.4;
export const CRASH_POINTS = [
  'append',
  'write',
  'stall',
  'replacement',
] as const satisfies readonly CrashPoint[];

export function drawRound(scope: RoundScope, context: PlanContext): RoundPlan {
  const { random } = context;
  const { node, reach } = random.pick(scope.groups);
  const possible = scope.kinds.filter((kind) => kind !== 'clock' || !scope.withFixedClocks.includes(node));
  const kinds = drawKinds(possible, reach, random);
  // Power losses are drawn like any other kind of strike: a round either includes them or has none at all.
  const within = { ...scope, losesPower: scope.losesPower && random.chance(1 / 2) };
  return {
    target: { prefer: 'anybody', draw: 0, node },
    reach,
    strikes: Object.fromEntries(kinds.map((kind) => [kind, drawStrikes(kind, within, reach, context)])),
  };
}

/**
 * Draws a random subset of the kinds for a round. Leaving some kinds out finds more bugs, because one fault may undo
 * the state that another has built up (Groce et al., "Swarm Testing", 2012).
 */
function drawKinds(kinds: readonly StrikeKind[], reach: RoundGroup['reach'], random: Random): StrikeKind[] {
  const isStrong = (kind: StrikeKind): boolean => kind !== 'delay' && kind !== 'clock';
  for (;;) {
    const drawn = kinds.filter(() => random.chance(1 / 2));
    // Do not combine kills and partitions for a single service. It could then restart while it is cut off from its
    // dependencies, and may exit by design.
    const mayStartAlone = reach === 'node' && drawn.includes('kill') && drawn.includes('partition');
    if (!mayStartAlone && (kinds.some(isStrong) ? drawn.some(isStrong) : drawn.length > 0)) return drawn;
  }
}

function drawStrikes(
  kind: StrikeKind,
  scope: RoundScope,
  reach: RoundGroup['reach'],
  context: PlanContext,
): Strike[] {
  const { random, electionTimeoutMs } = context;
  const scale = Math.max(1, electionTimeoutMs / 1000);
  const strikes: Strike[] = [];
  for (let atMs = 0; atMs < scale * ROUND_MS;) {
    const skipsHeal = kind === 'partition' && atMs > 0 && random.chance(NO_HEAL_SHARE);
    const afterMs = skipsHeal ? 0 : between(RANGES_MS[atMs === 0 ? 'first' : 'after'], random, scale);
    const lengthMs = between(RANGES_MS.length, random, scale);
    strikes.push({
      afterMs,
      lengthMs,
      target: context.target(LEADER_SHARE),
      ...drawSize(kind, scope, reach, random),
    });
    atMs += afterMs + lengthMs;
  }
  return strikes;
}

function drawSize(
  kind: StrikeKind,
  { shares, shapes, losesPower }: RoundScope,
  reach: RoundGroup['reach'],
  random: Random,
): Partial<Strike> {
  switch (kind) {
    case 'kill': {
      const share = reach === 'majority' && shares.length > 0 && random.chance(1 / 3) && random.pick(shares);
      const isPowerLoss = losesPower && random.chance(2 / 3);
      const hasCrashPoint = losesPower && share === false && random.chance(1 / 2);
      return {
        ...(share && { share }),
        ...(isPowerLoss && { losesPower: true }),
        ...(hasCrashPoint && { crashPoint: random.pick(CRASH_POINTS) }),
      };
    }
    case 'partition':
      return {
        shape: random.pick(['both', ...shapes.filter((shape) => shape !== 'links' || reach === 'majority')]),
      };
    case 'delay':
      return { byMs: between(RANGES_MS.delay, random) };
    case 'clock':
      return { byMs: random.pick([-1, 1]) * between(RANGES_MS.clockJump, random) };
    case 'pause':
      return {};
  }
}

/**
 * Draws a duration on a logarithmic scale, because it is not known whether a bug needs a tenth of a second or a minute.
 */
function between([low, high]: readonly [number, number], random: Random, scale = 1): number {
  return Math.round(scale * low * (high / low) ** random.fraction());
}
