// Gives times to the faults that a planner has chosen. Some get further faults that overlap them, and each fault decides
// its own parameters. The result is JSON, so a run can be repeated from it, and shrunk.

import { ChaosError, messageOf } from '../../../errors.ts';
import { definedOf } from '../../../util/defined-of.ts';
import type { Random } from '../../../util/random.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Fault, PlanContext, Target } from '../interface/fault.ts';
import { shuffle } from '../interface/shuffle.ts';
import type { Goal } from './goals.ts';
import { mayOverlap, nestingDepth } from './occupancy.ts';

export interface TimetableOptions {
  readonly seed: number;
  /** The nodes that faults aim at. */
  readonly nodes: readonly string[];
  /** Set if the cluster has further nodes, which suffer no faults. */
  readonly hasOtherNodes?: boolean;
  readonly durationMs: number;
  readonly electionTimeoutMs?: number;
  /** The most faults at once. Default 1. */
  readonly overlap?: number;
  /** Multiplies the length of faults and gaps. Default 1. */
  readonly stretch?: number;
  /** Whether the first isolation gets time from the other faults, if no long one fits. */
  readonly hasUnevenLengths?: boolean;
}

/** A fault that has been chosen, and has no time yet. */
export interface UnscheduledFault {
  readonly fault: Fault;
  readonly preset?: PlanContext['preset'];
  /** Replaces the target that the fault draws. */
  readonly target?: Target | undefined;
  /** How much longer than a usual fault it lasts. */
  readonly extraMs?: number;
  /** The name of the goal that it serves. */
  readonly goal?: string;
  /** As its goal says. */
  readonly isEarly?: boolean;
  readonly isFirst?: boolean;
  readonly stage?: Goal['stage'];
  readonly isInMidWork?: boolean | undefined;
  readonly isSlowedDown?: boolean | undefined;
  /** The faults that overlap it because they have no time of their own. */
  readonly joined?: readonly Fault[];
}

/** Quiet at the beginning, so that there is something to disturb, and at the end, so that recovery is seen. */
export const LEAD_MS = 1500;
export const TAIL_MS = 2500;
/** The time from one fault to the next. The only fault of a run needs no gap, and a run without a time limit waits for each recovery. */
export const INTERVAL_MS = { usual: 5500, tightest: 4500, openEnded: 4000, alone: 3000 } as const;
const LEAST_GAP_MS = 1000;
/** A slow fault counts as more than one, and gets more of the gaps. */
const SLOW_WEIGHT = { slots: 1.5, gap: 4 };
/** A fault is in force alone for this long before and after one that overlaps it, and so has evidence of its own. */
const NESTING_MS = { before: 1100, after: 500 };

/** An isolation lasts `times` as long as other faults, if `stretch` leaves these long enough to take effect. */
const UNEVEN = { times: 3, leastStretch: 1.5 };

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

export const slotsOf = ({ fault }: UnscheduledFault): number =>
  fault.isSlow === true ? SLOW_WEIGHT.slots : 1;

/** Spreads the unscheduled faults over the duration, in their order. Any of `faults` may join one. */
export function assignTimes(
  unscheduled: readonly UnscheduledFault[],
  faults: readonly Fault[],
  options: TimetableOptions,
  random: Random,
): ScheduledFault[] {
  const { durationMs, overlap = 1, stretch = 1 } = options;
  const extraOf = (some: readonly UnscheduledFault[]): number => sum(some.map(({ extraMs = 0 }) => extraMs));
  const usableMs = (durationMs - LEAD_MS - TAIL_MS - extraOf(unscheduled)) / stretch;
  const nestingMs = NESTING_MS.before + NESTING_MS.after;
  const longest =
    options.hasUnevenLengths === true && stretch >= UNEVEN.leastStretch
      ? isolationToProlong(unscheduled)
      : undefined;
  const windows = addOverlaps(unscheduled, faults, overlap, random).map((together) => ({
    together,
    faultMs:
      (3000 + 1200 * random.fraction()) * (together.some((entry) => entry === longest) ? UNEVEN.times : 1) +
      nestingMs * (together.length - 1),
    gapMs: 2000 + 800 * random.fraction(),
    weight: together.some(({ fault }) => fault.isSlow === true) ? SLOW_WEIGHT.gap : 1,
  }));
  // Spare time stretches faults and gaps alike, by a factor of at most 1.5.
  const scale = stretch * Math.min(usableMs / sum(windows.map(({ faultMs, gapMs }) => faultMs + gapMs)), 1.5);
  const spareMs = (gapMs: number): number => Math.max(1, gapMs * scale - LEAST_GAP_MS);
  const share =
    sum(windows.map(({ gapMs }) => spareMs(gapMs))) /
    sum(windows.map(({ gapMs, weight }) => spareMs(gapMs) * weight));
  const plan: ScheduledFault[] = [];
  let atMs = LEAD_MS;
  for (const { together, faultMs, gapMs, weight } of windows) {
    const extraMs = extraOf(together);
    for (const [depth, entry] of together.entries()) {
      const startMs = Math.round(atMs + depth * NESTING_MS.before * scale);
      const stopMs = Math.round(atMs + extraMs + (faultMs - depth * NESTING_MS.after) * scale);
      plan.push({
        id: `f${plan.length + 1}`,
        startMs,
        stopMs,
        action: decide(entry, options, random),
        ...definedOf({ goal: entry.goal }),
      });
    }
    atMs += extraMs + faultMs * scale + LEAST_GAP_MS + spareMs(gapMs) * share * weight;
  }
  return plan;
}

/** A node that gives up after a few retries survives a short isolation, and so does a leader whose followers are slow to replace it. */
function isolationToProlong(unscheduled: readonly UnscheduledFault[]): UnscheduledFault | undefined {
  const isolations = unscheduled.filter(
    ({ fault, goal }) => goal !== undefined && fault.effects?.includes('isolates'),
  );
  if (unscheduled.length < 2 || isolations.some(({ extraMs = 0 }) => extraMs > 0)) return undefined;
  return isolations.find(({ target, isEarly }) => target?.prefer === 'leader' || isEarly);
}

/** A fault between two nodes needs only one target, since any other node can be at the far end of the link. */
export function hasNodesFor(
  { minNodes = 1 }: Pick<Fault, 'minNodes'>,
  { nodes, hasOtherNodes = false }: TimetableOptions,
): boolean {
  return nodes.length >= minNodes || (minNodes === 2 && hasOtherNodes);
}

/**
 * Joins every second fault that can overlap with others, up to `overlap` faults, the outermost first. The rest stay
 * alone, since a system that is never available shows few bugs, unless a kind that is not in the plan can join them.
 */
function addOverlaps(
  unscheduled: readonly UnscheduledFault[],
  faults: readonly Fault[],
  overlap: number,
  random: Random,
): UnscheduledFault[][] {
  const uses = new Map(faults.map((fault) => [fault, 0]));
  const planned = new Set(unscheduled.flatMap(({ fault, joined = [] }) => [fault, ...joined]));
  const unplanned = new Set(faults.filter((fault) => !planned.has(fault)));
  let eligible = 0;
  const windows = unscheduled.map((entry) => {
    const together: UnscheduledFault[] = [entry, ...(entry.joined ?? []).map((fault) => ({ fault }))];
    const fits = (fault: Fault): boolean => together.every((other) => mayOverlap(fault, other.fault));
    if (overlap === 1 || !faults.some(fits)) return together;
    const isDue =
      eligible++ % 2 === 0 || (unscheduled.length > 2 * unplanned.size && [...unplanned].some(fits));
    if (!isDue) return together;
    // The least used fault first, so that few windows have many pairs.
    const rank = (fault: Fault): number => (unplanned.has(fault) ? -1 : (uses.get(fault) ?? 0));
    const candidates = shuffle(faults, random).sort((a, b) => rank(a) - rank(b));
    for (const fault of candidates) if (together.length < overlap && fits(fault)) together.push({ fault });
    for (const { fault } of together) {
      uses.set(fault, (uses.get(fault) ?? 0) + 1);
      unplanned.delete(fault);
    }
    return together;
  });
  return windows.map((together) => together.sort((a, b) => nestingDepth(a.fault) - nestingDepth(b.fault)));
}

/** Lets a fault draw its parameters. */
export function decide(
  { fault, preset, target: aim }: UnscheduledFault,
  options: Pick<TimetableOptions, 'nodes' | 'electionTimeoutMs'>,
  random: Random,
): ScheduledFault['action'] {
  const { nodes, electionTimeoutMs = 500 } = options;
  const target: PlanContext['target'] = (leaderShare = 0.5) => ({
    prefer: random.fraction() < leaderShare ? 'leader' : 'anybody',
    draw: random.fraction(),
  });
  try {
    const plan = fault.plan({ random, nodes, electionTimeoutMs, preset, target });
    if ('kind' in plan) throw new TypeError('the field `kind` is reserved');
    return {
      kind: fault.name,
      ...(JSON.parse(JSON.stringify(plan, onlyJson)) as object),
      ...(aim && { target: aim }),
    };
  } catch (cause) {
    throw new ChaosError('bad_test', `the fault ${fault.name}: plan() failed: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** Refuses what a stored plan would silently lose. */
function onlyJson(key: string, value: unknown): unknown {
  const isLost = typeof value === 'number' ? !Number.isFinite(value) : typeof value === 'function';
  if (isLost || value instanceof Map || value instanceof Set)
    throw new TypeError(`the field ${key} is not JSON`);
  return value;
}
