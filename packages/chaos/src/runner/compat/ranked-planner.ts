// The planner of `planFaults`, which knows only the built-in faults. It ranks them by name, so that a seed keeps giving
// the same plan.
import { SeededRandom } from '@seaworthy/core/internal';

import type { Random } from '../../util/random.ts';
import { sum } from '../../util/sum.ts';
import type { ScheduledFault } from '../nemesis/interface/fault-plan.ts';
import type { Fault, PlanContext } from '../nemesis/interface/fault.ts';
import { shuffle } from '../nemesis/interface/shuffle.ts';
import { INTERVAL_MS, slotsOf, spreadSlots } from '../nemesis/planning/lengths.ts';
import {
  assignTimes,
  hasNodesFor,
  LEAD_MS,
  TAIL_MS,
  type TimetableOptions,
} from '../nemesis/planning/timetable.ts';
import { joinEverySecond, type UnscheduledFault } from '../nemesis/planning/windows.ts';

/** The faults of a full schedule, by priority: a short schedule has only the first of these. */
const CORE: readonly { readonly kind: string; readonly preset?: PlanContext['preset'] }[] = [
  { kind: 'partition-leader' },
  { kind: 'clock-jump', preset: { clocks: 'wall-and-monotonic' } },
  { kind: 'kill' },
  { kind: 'pause' },
  { kind: 'partition-majorities-ring' },
  { kind: 'clock-jump', preset: { clocks: 'wall' } },
  { kind: 'partition-one-way' },
  { kind: 'partition-halves' },
  { kind: 'member-empty' },
  { kind: 'member-remove' },
  { kind: 'member-replace' },
  { kind: 'member-add' },
];

/** Decides which faults of `among` to inject, and when. The same options always give the same schedule. */
export function planByRank(among: readonly Fault[], options: TimetableOptions): ScheduledFault[] {
  const random = new SeededRandom(options.seed);
  const faults = among.filter((fault) => hasNodesFor(fault, options));
  const unscheduled = choose(faults, slots(options.durationMs - LEAD_MS - TAIL_MS), random);
  const windows = joinEverySecond(shuffle(unscheduled, random), faults, options.overlap ?? 1, random);
  return assignTimes(spreadSlots(windows, options, random), options, random);
}

function slots(usableMs: number): number {
  if (usableMs < INTERVAL_MS.alone) return 0;
  const usual = Math.max(1, Math.floor(usableMs / INTERVAL_MS.usual));
  const squeezed = Math.floor(usableMs / INTERVAL_MS.tightest);
  return Math.max(usual, Math.min(squeezed, CORE.length));
}

function choose(faults: readonly Fault[], count: number, random: Random): UnscheduledFault[] {
  if (faults.length === 0) return [];
  const core = CORE.flatMap(({ kind, preset }) =>
    faults.filter(({ name }) => name === kind).map((fault) => ({ fault, preset })),
  );
  const others = shuffle(
    faults.filter((fault) => !core.some((entry) => entry.fault === fault)),
    random,
  );
  const all: UnscheduledFault[] = [...core, ...others.map((fault) => ({ fault }))];
  // A kind is repeated only if that displaces no other kind that would have fitted.
  const distinct = all.filter(({ fault }, at) => all.findIndex((entry) => entry.fault === fault) === at);
  const unscheduled: UnscheduledFault[] = count === distinct.length ? distinct : all.slice(0, count);
  let bag: Fault[] = [];
  for (let used = sum(unscheduled.map(slotsOf)); used < count;) {
    if (bag.length === 0) bag = shuffle(faults, random);
    const entry = { fault: bag.shift() as Fault };
    unscheduled.push(entry);
    used += slotsOf(entry);
  }
  return unscheduled;
}
