// The plan of a thorough run. Its first round is paced like a default run, with more goals. The later ones repeat what finds most,
// with other victims and timing. Under a time limit beyond that, each further round lacks some kinds, since one fault may undo
// what another has begun (Groce et al., "Swarm Testing", 2012).
import type { Random } from '../../../util/random.ts';
import { diskSlow } from '../faults/disk/disk-slow.ts';
import { latency } from '../faults/network/latency.ts';
import { isSequence, type Fault } from '../interface/fault.ts';
import { leastMsOf } from './lengths.ts';
import { windowsOf } from './paced-order.ts';
import { chooseForOpenRun, type PlannerOptions } from './planner.ts';
import type { UnscheduledFault, Window } from './windows.ts';

/** Rounds are added up to this planned time. With the waits for the system, they take about a quarter of an hour. */
const PLANNED_MS = 400_000;
/** A later round has each single fault of a cluster with this probability. */
const SINGLE_SHARE = 1 / 4;
/** An application's faults are all repeated, unless they are this long. */
const LONG_MS = 30_000;
/** A counted sequence goes on until it has made its repetitions, and no quick system should wait for the plan. */
const SEQUENCE_EXTRA_MS = 5000;

const SLOWING: Window = [
  { fault: latency({ on: 'all' }) },
  { fault: diskSlow, target: { prefer: 'leader', draw: 0 } },
];

export function thoroughWindows(faults: readonly Fault[], options: PlannerOptions, random: Random): Window[] {
  const everyKind = options.application === undefined || options.listsFaults === true;
  const choose = (some: readonly Fault[]): UnscheduledFault[] =>
    chooseForOpenRun(some, options, everyKind, random);
  const windows: Window[] = [];
  let plannedMs = 0;
  const add = (round: readonly UnscheduledFault[], some: readonly Fault[]): void => {
    const added = windowsOf(round, some, options, random).map((together) => slowedDown(together, some));
    windows.push(...added);
    plannedMs += leastMsOf(added, options);
  };

  add(choose(faults), faults);
  while (plannedMs > 0 && plannedMs < PLANNED_MS)
    add(
      choose(faults)
        .filter((entry) => isRepeated(entry, random))
        .map(asRepetition),
      faults,
    );
  while (plannedMs > 0 && plannedMs < options.durationMs) {
    const mix = faults.filter(() => random.chance(1 / 2));
    add(choose(mix).map(asRepetition), mix);
  }
  return windows;
}

function isRepeated({ fault, stage, isSlowedDown, extraMs = 0 }: UnscheduledFault, random: Random): boolean {
  if (isSequence(fault) || fault.reach === 'all' || isSlowedDown === true) return true;
  return (stage !== undefined && extraMs < LONG_MS) || random.chance(SINGLE_SHARE);
}

/** It has no goal, since the player tries each fault of an unmet goal again. */
function asRepetition({ goal: _, ...entry }: UnscheduledFault): UnscheduledFault {
  const counted = isSequence(entry.fault) && { preset: { isCounted: true }, extraMs: SEQUENCE_EXTRA_MS };
  return { ...entry, isFirst: false, ...counted };
}

/** The node with the slow disk must stay a member, so the change aims at a follower. */
function slowedDown(together: Window, faults: readonly Fault[]): Window {
  const [entry] = together;
  if (entry?.isSlowedDown !== true || together.length > 1) return together;
  const slowing = SLOWING.filter(({ fault }) => faults.some(({ name }) => name === fault.name));
  return [...slowing, { ...entry, target: { prefer: 'follower', draw: 0 } }];
}
