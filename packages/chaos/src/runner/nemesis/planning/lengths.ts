// How long faults and the gaps between them last: in a paced plan the least that each needs, since the player waits for the
// system's reaction and recovery, and in a spread plan a share of its duration.
import type { Random } from '../../../util/random.ts';
import { sum } from '../../../util/sum.ts';
import { reachesMajority, type Effect } from '../../history/effects.ts';
import { isSequence } from '../interface/fault.ts';
import { LEAD_MS, TAIL_MS, type Slot, type TimetableOptions } from './timetable.ts';
import type { UnscheduledFault, Window } from './windows.ts';

/** A usual fault lasts at least this long. */
export const SHORTEST_MS = 2000;

/**
 * While most nodes are down, nothing happens that a longer `outage` would show. A fault that aims at a goal is `brief`, since
 * the player holds it until a failover. The `usual` ones outlast timeouts and leases, or find more with time.
 */
export const PACED_MS = {
  outage: 300,
  brief: 1200,
  usual: 2200,
  sequence: 3000,
  gap: 300,
  nesting: { before: 600, after: 200 },
} as const;
const FIND_MORE_WITH_TIME: readonly Effect[] = ['pauses', 'degrades-links', 'resets-connections'];
/** Each length varies by up to this share, so that faults do not keep step with the timers of the system. */
const JITTER = 0.25;

/** Before they are scaled to the duration. */
const SPREAD_MS = {
  fault: { least: 3000, more: 1200 },
  gap: { least: 2000, more: 800 },
  nesting: { before: 1100, after: 500 },
} as const;
/** The time from one fault to the next. The only fault of a run needs no gap, and a run without a time limit waits for each recovery. */
export const INTERVAL_MS = { usual: 5500, tightest: 4500, openEnded: 4000, alone: 3000 } as const;
const LEAST_GAP_MS = 1000;
/** A slow fault counts as more than one, and gets more of the gaps. */
const SLOW_WEIGHT = { slots: 1.5, gap: 4 };
/** An isolation lasts `times` as long as other faults, if `stretch` leaves these long enough to take effect. */
const UNEVEN = { times: 3, leastStretch: 1.5 };

export const slotsOf = ({ fault }: UnscheduledFault): number =>
  fault.isSlow === true ? SLOW_WEIGHT.slots : 1;

function lengthOf(entry: UnscheduledFault, stretch: number): number {
  const { fault, goal, extraMs = 0 } = entry;
  if (isSequence(fault)) return stretch * PACED_MS.sequence + extraMs;
  if (extraMs > 0) return SHORTEST_MS + extraMs;
  // The other slow faults do all their work as they start.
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

/** Each length is drawn only when it is needed, after the parameters of the faults before it. The plan of a seed depends on that. */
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

/** A node that gives up after a few retries survives a short isolation, and so does a leader whose followers are slow to replace it. */
function isolationToProlong(windows: readonly Window[]): UnscheduledFault | undefined {
  const isolations = windows
    .flat()
    .filter(({ fault, goal }) => goal !== undefined && fault.effects?.includes('isolates'));
  if (windows.length < 2 || isolations.some(({ extraMs = 0 }) => extraMs > 0)) return undefined;
  return isolations.find(({ target, isEarly }) => target?.prefer === 'leader' || isEarly);
}
