// The plan of a default run without a time limit: every class of fault once, from mild to harsh, and then what finds most
// again, with the remaining goals. Its times are the least that a fault needs, since the player waits for the system's
// reaction and recovery. An application loses its dependencies before that, and its services afterwards.
import { SeededRandom } from '@seaworthy/core';

import { definedOf } from '../../../util/defined-of.ts';
import type { Random } from '../../../util/random.ts';
import { reachesMajority, type Effect } from '../../history/effects.ts';
import { latency } from '../faults/network/latency.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Fault } from '../interface/fault.ts';
import { shuffle } from '../interface/shuffle.ts';
import { listLeftOut, type Schedule } from './fit-plan.ts';
import { mayOverlap, nestingDepth } from './occupancy.ts';
import {
  chooseForOpenRun,
  fromMildToHarsh,
  isSequence,
  SHORTEST_MS,
  type PlannerOptions,
} from './planner.ts';
import { decide, hasNodesFor, LEAD_MS, sum, type UnscheduledFault } from './timetable.ts';
import { takeTurns } from './turns.ts';

/**
 * How long a fault lasts. While most nodes are down, nothing happens that a longer `outage` would show. A fault that aims at a goal is
 * `brief`, since the player holds it until a failover. The `usual` ones outlast timeouts and leases, or find more with time.
 */
const LENGTH_MS = { outage: 300, brief: 1200, usual: 2200, sequence: 3000 } as const;
const FIND_MORE_WITH_TIME: readonly Effect[] = ['pauses', 'degrades-links', 'resets-connections'];
/** Each length varies by up to this share, so that faults do not keep step with the timers of the system. */
const SPREAD = 0.25;
const GAP_MS = 300;
/** A fault is in force alone for this long before and after one that overlaps it, and so has evidence of its own. */
const NESTING_MS = { before: 600, after: 200 };

/** Slow enough for a service to be nearly always in the middle of a job, and too quick for a timeout. */
const SLOW_LINK = latency({ ms: 50, on: 'node' });

/** Faults that are in force together, in the order in which they begin. */
export type Window = readonly UnscheduledFault[];

export type PacedOptions = PlannerOptions & { readonly gapMs?: number | undefined };

export const NOT_CHOSEN = 'no goal needs it, and the seed has chosen others';

/** `everyKind`: whether the kinds that no goal needs all come once. The same options give the same schedule. */
export function schedulePaced(
  among: readonly Fault[],
  options: PlannerOptions,
  everyKind: boolean,
): Schedule {
  const random = new SeededRandom(options.seed);
  const faults = among.filter((fault) => hasNodesFor(fault, options));
  const windows = windowsOf(chooseForOpenRun(faults, options, everyKind, random), faults, options, random);
  return scheduleOf(windows, among, options, random);
}

export function scheduleOf(
  windows: readonly Window[],
  among: readonly Fault[],
  options: PacedOptions,
  random: Random,
): Schedule {
  const faults = takeTurns(timed(windows, options, random), shuffle(options.nodes, random));
  const unplanned = among
    .map(({ name }) => name)
    .filter((name) => faults.every(({ action }) => action.kind !== name));
  const endMs = faults.reduce((latest, { stopMs }) => Math.max(latest, stopMs), 0);
  return {
    faults,
    // An application gets only what its goals need, so no seed would have the other kinds.
    leftOut: listLeftOut(among, options, options.application === undefined ? unplanned : [], NOT_CHOSEN),
    durationMs: 1000 * Math.ceil(endMs / 1000),
  };
}

/** Puts the chosen faults in order. `faults` are all that the run may have. */
export function windowsOf(
  unscheduled: readonly UnscheduledFault[],
  faults: readonly Fault[],
  options: PlannerOptions,
  random: Random,
): Window[] {
  const inStage = (stage: UnscheduledFault['stage']): UnscheduledFault[] =>
    unscheduled.filter((entry) => entry.stage === stage);
  const canSlowDown = faults.some(({ name }) => name === SLOW_LINK.name);
  const inMidWork = (entry: UnscheduledFault): UnscheduledFault[] =>
    entry.isInMidWork === true && canSlowDown ? [{ fault: SLOW_LINK, target: entry.target }, entry] : [entry];
  return [
    ...inStage('dependencies').map(inMidWork),
    ...windowsOfCluster(inStage(undefined), options, random),
    ...inStage('services').map(inMidWork),
  ];
}

function windowsOfCluster(
  unscheduled: readonly UnscheduledFault[],
  options: PlannerOptions,
  random: Random,
): UnscheduledFault[][] {
  const first = fromMildToHarsh(
    unscheduled.filter(({ isFirst }) => isFirst),
    random,
  );
  const others = shuffle(
    unscheduled.filter(({ isFirst }) => !isFirst),
    random,
  ).sort((a, b) => stageOf(a) - stageOf(b));
  // A node that has fallen far behind shows what it made of its snapshot when it leads, which the sequences bring about.
  const long = others.filter(({ extraMs = 0 }) => extraMs > 0).slice(0, 1);
  const alone = [
    ...first.map((entry) => (isSequence(entry.fault) ? { ...entry, extraMs: 0 } : entry)),
    ...long,
    ...(options.isBrief === true ? [] : first.flatMap(repeatOf)),
  ];
  const rest = others
    .filter((entry) => !long.includes(entry))
    .map((entry) => (has(entry, 'restarts-in-turn') ? { ...entry, preset: { isPaced: true } } : entry));
  return [...alone.map((entry) => [entry]), ...overlapping(rest, options.overlap ?? 1)];
}

function repeatOf({ fault }: UnscheduledFault): UnscheduledFault[] {
  const { repeatMs } = fault;
  if (repeatMs === undefined) return [];
  return [{ fault, preset: { isRepeat: true }, extraMs: repeatMs - LENGTH_MS.sequence }];
}

function has({ fault }: UnscheduledFault, effect: Effect): boolean {
  return fault.effects?.includes(effect) === true;
}

/** A goal may name a node that a change of members removes. The last fault shows what all others have left on the disks. */
function stageOf(entry: UnscheduledFault): number {
  const { fault } = entry;
  return [fault.isSlow === true, has(entry, 'changes-members'), fault.reach === 'all'].lastIndexOf(true);
}

/** Joins each fault to the first window that it may overlap. The first round of faults has each alone. */
function overlapping(unscheduled: readonly UnscheduledFault[], most: number): UnscheduledFault[][] {
  const windows: UnscheduledFault[][] = [];
  for (const entry of unscheduled) {
    const window = windows.find(
      (together) => together.length < most && together.every(({ fault }) => mayOverlap(fault, entry.fault)),
    );
    if (window === undefined) windows.push([entry]);
    else window.push(entry);
  }
  return windows.map((together) => together.sort((a, b) => nestingDepth(a.fault) - nestingDepth(b.fault)));
}

function lengthOf(entry: UnscheduledFault, stretch: number): number {
  const { fault, goal, extraMs = 0 } = entry;
  if (isSequence(fault)) return stretch * LENGTH_MS.sequence + extraMs;
  if (extraMs > 0) return SHORTEST_MS + extraMs;
  // The other slow faults do all their work as they start.
  if (reachesMajority(fault) || fault.isSlow === true) return LENGTH_MS.outage;
  const isBrief = goal !== undefined && !FIND_MORE_WITH_TIME.some((effect) => has(entry, effect));
  return stretch * LENGTH_MS[isBrief ? 'brief' : 'usual'];
}

function lengthOfWindow(together: Window, { stretch = 1 }: PacedOptions): number {
  const nestingMs = NESTING_MS.before + NESTING_MS.after;
  return Math.max(...together.map((entry, depth) => lengthOf(entry, stretch) + depth * nestingMs));
}

/** The least time that a plan gives these windows. */
export function leastMsOf(windows: readonly Window[], options: PacedOptions): number {
  return sum(windows.map((together) => lengthOfWindow(together, options) + (options.gapMs ?? GAP_MS)));
}

function timed(windows: readonly Window[], options: PacedOptions, random: Random): ScheduledFault[] {
  const plan: ScheduledFault[] = [];
  let atMs = LEAD_MS;
  for (const together of windows) {
    const leastMs = lengthOfWindow(together, options);
    const endMs = Math.round(
      atMs + leastMs + SPREAD * Math.min(leastMs, LENGTH_MS.usual) * random.fraction(),
    );
    for (const [depth, entry] of together.entries())
      plan.push({
        id: `f${plan.length + 1}`,
        startMs: atMs + depth * NESTING_MS.before,
        stopMs: endMs - depth * NESTING_MS.after,
        action: decide(entry, options, random),
        ...definedOf({ goal: entry.goal }),
      });
    atMs = endMs + (options.gapMs ?? GAP_MS);
  }
  return plan;
}
