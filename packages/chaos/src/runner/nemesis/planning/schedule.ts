// Runs the steps that turn the goals of a run into faults with start and stop times.
import { SeededRandom } from '@seaworthy/core/internal';

import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Fault } from '../interface/fault.ts';
import { shuffle } from '../interface/shuffle.ts';
import { lackingTime, listLeftOut, scheduleBy, type Planner, type Schedule } from './fit-plan.ts';
import { pacedSlots, spreadSlots } from './lengths.ts';
import { windowsOf } from './paced-order.ts';
import { chooseForDuration, chooseForOpenRun, timeForGoals, type PlannerOptions } from './planner.ts';
import { thoroughDuration, thoroughWindows } from './thorough-plan.ts';
import { assignTimes, hasNodesFor } from './timetable.ts';
import { takeTurns } from './turns.ts';
import { joinEverySecond, type Window } from './windows.ts';

export const NOT_CHOSEN = 'no goal needs this fault, and the seed chose other faults instead';

/** Decides which of these faults to inject, and when. The same options give the same plan. */
function planFromGoals(among: readonly Fault[], options: PlannerOptions): ScheduledFault[] {
  const { schedule, hasEveryKind } = options.policy;
  const random = new SeededRandom(options.seed);
  const faults = among.filter((fault) => hasNodesFor(fault, options));
  const chooseWindows: Record<typeof schedule, () => Window[]> = {
    thorough: () => thoroughWindows(faults, options, random),
    paced: () => windowsOf(chooseForOpenRun(faults, options, hasEveryKind, random), faults, options, random),
    spread: () =>
      joinEverySecond(chooseForDuration(faults, options, random), faults, options.overlap ?? 1, random),
  };
  const slots = (schedule === 'spread' ? spreadSlots : pacedSlots)(
    chooseWindows[schedule](),
    options,
    random,
  );
  return takeTurns(assignTimes(slots, options, random), shuffle(options.nodes, random));
}

/** The plan with its duration, and the kinds that it leaves out. */
export function scheduleFromGoals(among: readonly Fault[], options: PlannerOptions): Schedule {
  if (options.policy.schedule === 'spread') {
    const planner: Planner = (some, times) => planFromGoals(some, { ...options, ...times });
    return scheduleBy(planner, among, { ...options, durationMs: durationOfSpread(planner, among, options) });
  }
  const faults = planFromGoals(among, options);
  const unplanned = among
    .map(({ name }) => name)
    .filter((name) => faults.every(({ action }) => action.kind !== name));
  const endMs = faults.reduce(
    (latest, { stopMs, isFiller }) =>
      Math.max(latest, isFiller === true ? thoroughDuration(options) : stopMs),
    0,
  );
  return {
    faults,
    // An application gets only what its goals need, whatever the seed, so its other kinds are not reported as left out.
    leftOut: listLeftOut(among, options, options.application === undefined ? unplanned : [], NOT_CHOSEN),
    durationMs: 1000 * Math.ceil(endMs / 1000),
  };
}

/** The kinds that cannot begin within a given time limit, and a limit that holds all kinds. */
export function findLateKinds(
  among: readonly Fault[],
  options: PlannerOptions,
): ReturnType<typeof lackingTime> {
  if (options.policy.schedule === 'spread')
    return lackingTime((some, times) => planFromGoals(some, { ...options, ...times }), among, options);
  // A thorough plan has the shortest possible times, and is cut off at the limit. Only the kinds that are named
  // individually are sure to be in it.
  const [named = []] = options.named;
  const planned = planFromGoals(named, options);
  const firsts = named.flatMap(({ name }) => planned.find(({ action }) => action.kind === name) ?? []);
  return {
    kinds: firsts.filter(({ startMs }) => startMs >= options.durationMs).map(({ action }) => action.kind),
    neededMs: 2 * Math.max(0, ...firsts.map(({ stopMs }) => stopMs)),
  };
}

/**
 * The duration of a spread plan, which is at least `options.durationMs`. The default faults get enough time to serve
 * every goal. A test that lists its faults has chosen what to test, so it gets only enough time for each kind to come
 * once.
 */
function durationOfSpread(planner: Planner, among: readonly Fault[], options: PlannerOptions): number {
  const { choosesDuration, hasEveryGoal, hasEveryKind } = options.policy;
  if (!choosesDuration) return options.durationMs;
  const faults = among.filter((fault) => hasNodesFor(fault, options));
  const durationMs = Math.max(options.durationMs, hasEveryGoal ? timeForGoals(faults, options) : 0);
  // Some kinds need no time of their own, because they can overlap others.
  return hasEveryKind ? lackingTime(planner, faults, { ...options, durationMs }).neededMs : durationMs;
}
