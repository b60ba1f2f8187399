// The plan of a thorough run: one pass over all goals, paced like a default run, and then fillers until its time is over.
// The fillers are random rounds, alternating with the faults that `rounds-of-run.ts` chooses to repeat.
import type { Random } from '../../../util/random.ts';
import type { Fault } from '../interface/fault.ts';
import { fillers } from './fillers.ts';
import { leastMsOf } from './lengths.ts';
import { windowsOf } from './paced-order.ts';
import { chooseForOpenRun, type PlannerOptions } from './planner.ts';
import type { Window } from './windows.ts';

/** The length of a thorough run without a time limit. */
export const THOROUGH_MS = 900_000;

/** The time after which a thorough run begins no further filler. */
export function thoroughDuration({ policy, durationMs }: PlannerOptions): number {
  return policy.choosesDuration ? THOROUGH_MS : durationMs;
}

export function thoroughWindows(faults: readonly Fault[], options: PlannerOptions, random: Random): Window[] {
  const everyKind = options.application === undefined || options.listsFaults === true;
  const pass = windowsOf(chooseForOpenRun(faults, options, everyKind, random), faults, options, random);
  const windows = [...pass];
  // The plan uses the shortest possible times, so it has enough fillers even for the quickest system. The player drops
  // the fillers that would come too late.
  let leftMs = thoroughDuration(options) - leastMsOf(windows, options);
  // An application gets only the kinds that its goals need, so no other kind is repeated.
  const played = new Set(pass.flat().map(({ fault }) => fault.name));
  const repeatable = options.rounds === undefined ? faults : faults.filter(({ name }) => played.has(name));
  for (const filler of fillers(repeatable, options, random)) {
    if (leftMs <= 0) break;
    windows.push([filler]);
    leftMs -= leastMsOf([[filler]], options);
  }
  return windows;
}
