// Sets the lengths of faults and of the gaps between them. In a paced plan, each gets the least time that it needs,
// since the player also waits for the system to react and recover. In a spread plan, each gets a share of the run's
// duration.
import type { Random } from '../../../util/random.ts';
import { sum } from '../../../util/sum.ts';
import { reachesMajority, type Effect } from '../../history/effects.ts';
import { isSequence } from '../interface/fault.ts';
import { LEAD_MS, TAIL_MS, type Slot, type TimetableOptions } from './timetable.ts';
import type { UnscheduledFault, Window } from './windows.ts';

/** A usual fault lasts at least this long. */
export const SHORTEST_MS = 2000;

/**
 * The lengths in a paced plan. An `outage` of most nodes can be short, because nothing happens while they are down. A
 * fault that serves a goal can be `brief`, because the player holds it until a failover. A `usual` fault must outlast
 * timeouts and leases, or finds more bugs the longer it lasts.
 */
export const PACED_MS = {
  outage: 300,
  brief: 1200,
  usual: 2200,
  sequence: 3000,
  gap: 300,
  nesting: { before: 600, after: 200 },
} as const;
const FIND_MORE_WITH_TIME: readonly Effect[] = [
  'pauses',
  'degrades-links',
  'resets-connections',
  'moves-clocks',
];
/** Each length varies by up to this share, so that faults do not synchronize with the timers of the system. */
const JITTER = 0.25;

/** The lengths in a spread plan, before they are scaled to the duration of the run. */
const SPREAD_MS = {
  fault: { least: 3000, more: 1200 },
  gap: { least: 2000, more: 800 },
  nesting: { before: 1100, after: 500 },
} as const;
/**
 * The time from the start of one fault to the start of the next. It can be shorter in a run without a time limit
 * (`openEnded`), which waits for each recovery anyway. A run with a single fault (`alone`) needs no gap.
 */
export const INTERVAL_MS = { usual: 5500, tightest: 4500, openEnded: 4000, alone: 3000 } as const;
const LEAST_GAP_MS = 1000;
/** A slow fault counts as more than one fault, and gets a larger share of the time for gaps. */
const SLOW_WEIGHT = { slots: 1.5, gap: 4 };
/**
 * One isolation lasts `times` as long as the other faults, provided that `stretch` is large enough for the other faults
 * to still take effect.
 */
const UNEVEN = { times: 3, leastStretch: 1.5 };

export const slotsOf = ({ fault }: UnscheduledFault): number =>
  fault.isSlow === true ? SLOW_WEIGHT.slots : 1;

function lengthOf(entry: UnscheduledFault, stretch: number): number {
  const { fault, goal, extraMs = 0 } = entry;
  if (isSequence(fault)) return stretch * PACED_MS.sequence + extraMs;
  if (extraMs > 0) return SHORTEST_MS + extraMs;
  // The remaining slow faults do all their work in `start`, so they need not last long.
  if (reachesMajority(fault) || fault.isSlow === true) return PACED_MS.outage;
  const isBrief =
    goal !== undefined && !FIND_MORE_WITH_TIME.some((effect) => fault.effects?.includes(effect));
  return stretch * PACED_MS[isBrief ? 'brief' : 'usual'];
}

function lengthOfWindow(together: Window, { stretch = 1 }: TimetableOptions): number {
  const nestingMs = PACED_MS.nesting.before + PACED_MS.nesting.after;
  return Math.max(...together.map((entry, depth) => lengthOf(entry, stretch) + depth * nestingMs));
}

/** The least time that a paced plan gives these windows. */
export function leastMsOf(windows: readonly Window[], options: TimetableOptions): number {
  return sum(windows.map((together) => lengthOfWindow(together, options) + (options.gapMs ?? PACED_MS.gap)));
}

/**
 * Draws each length lazily, after the parameters of the preceding faults have been drawn. Changing this order of the
 * draws would change the plan that a seed produces.
 */
export function* pacedSlots(
  windows: readonly Window[],
  options: TimetableOptions,
  random: Random,
): Generator<Slot> {
  for (const together of windows) {
    const leastMs = lengthOfWindow(together, options);
    const lengthMs = Math.round(leastMs + JITTER * Math.min(leastMs, PACED_MS.usual) * random.fraction());
    yield { together, lengthMs, gapMs: options.gapMs ?? PACED_MS.gap, nestingMs: PACED_MS.nesting };
  }
}

export function spreadSlots(windows: readonly Window[], options: TimetableOptions, random: Random): Slot[] {
  const { durationMs, stretch = 1 } = options;
  const { before, after } = SPREAD_MS.nesting;
  const draw = (kind: 'fault' | 'gap'): number =>
    SPREAD_MS[kind].least + SPREAD_MS[kind].more * random.fraction();
  const extraOf = (some: Window): number => sum(some.map(({ extraMs = 0 }) => extraMs));
  const usableMs = (durationMs - LEAD_MS - TAIL_MS - extraOf(windows.flat())) / stretch;
  const longest =
    options.hasUnevenLengths === true && stretch >= UNEVEN.leastStretch
      ? isolationToProlong(windows)
      : undefined;
  const drawn = windows.map((together) => ({
    together,
    faultMs:
      draw('fault') * (together.some((entry) => entry === longest) ? UNEVEN.times : 1) +
      (before + after) * (together.length - 1),
    gapMs: draw('gap'),
    weight: together.some(({ fault }) => fault.isSlow === true) ? SLOW_WEIGHT.gap : 1,
  }));
  // Spare time stretches faults and gaps alike, by a factor of at most 1.5.
  const scale = stretch * Math.min(usableMs / sum(drawn.map(({ faultMs, gapMs }) => faultMs + gapMs)), 1.5);
  const spareMs = (gapMs: number): number => Math.max(1, gapMs * scale - LEAST_GAP_MS);
  const share =
    sum(drawn.map(({ gapMs }) => spareMs(gapMs))) /
    sum(drawn.map(({ gapMs, weight }) => spareMs(gapMs) * weight));
  return drawn.map(({ together, faultMs, gapMs, weight }) => ({
    together,
    lengthMs: extraOf(together) + faultMs * scale,
    gapMs: LEAST_GAP_MS + spareMs(gapMs) * share * weight,
    nestingMs: { before: before * scale, after: after * scale },
  }));
}

/**
 * Picks the isolation that gets extra time. A short isolation would reveal neither a node that gives up after a few
 * retries, nor what happens when slow followers finally replace their leader.
 */
function isolationToProlong(windows: readonly Window[]): UnscheduledFault | undefined {
  const isolations = windows
    .flat()
    .filter(({ fault, goal }) => goal !== undefined && fault.effects?.includes('isolates'));
  if (windows.length < 2 || isolations.some(({ extraMs = 0 }) => extraMs > 0)) return undefined;
  return isolations.find(({ target, isEarly }) => target?.prefer === 'leader' || isEarly);
}
