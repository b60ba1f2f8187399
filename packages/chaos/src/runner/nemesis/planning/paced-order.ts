// Orders the faults of a default run without a time limit. First, every class of fault comes once, from mild to harsh.
// Then the sequences that find the most bugs are repeated, and the remaining goals follow. In an application, the
// faults of dependencies come before all this, and the faults of the other services after it.
import type { Random } from '../../../util/random.ts';
import type { Effect } from '../../history/effects.ts';
import { diskSlow } from '../faults/disk/disk-slow.ts';
import { latency } from '../faults/network/latency.ts';
import { isSequence, type Fault } from '../interface/fault.ts';
import { shuffle } from '../interface/shuffle.ts';
import { PACED_MS } from './lengths.ts';
import { fromMildToHarsh, type PlannerOptions } from './planner.ts';
import { joinAll, type UnscheduledFault, type Window } from './windows.ts';

/** This delay keeps a service in the middle of a job nearly all the time, but is too short to cause a timeout. */
const SLOW_LINK = latency({ ms: 50, on: 'node' });

const SLOWING: Window = [
  { fault: latency({ on: 'all' }) },
  { fault: diskSlow, target: { prefer: 'leader', draw: 0 } },
];

/** Puts the chosen faults in order. `faults` lists all the kinds that the run may use. */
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
    ...windowsOfCluster(inStage(undefined), options, random).map((together) => slowedDown(together, faults)),
    ...inStage('services').map(inMidWork),
  ];
}

function windowsOfCluster(
  unscheduled: readonly UnscheduledFault[],
  options: PlannerOptions,
  random: Random,
): Window[] {
  const first = fromMildToHarsh(
    unscheduled.filter(({ isFirst }) => isFirst),
    random,
  );
  const others = shuffle(
    unscheduled.filter(({ isFirst }) => !isFirst),
    random,
  ).sort((a, b) => stageOf(a) - stageOf(b));
  // A node that has fallen far behind restores a snapshot, and a bug in that shows only once the node leads. So one
  // long fault comes before the repeated sequences, which change the leader.
  const long = others.filter(({ fault, extraMs = 0 }) => extraMs > 0 && !isSequence(fault)).slice(0, 1);
  const alone = [
    ...first.map((entry) => (isSequence(entry.fault) ? { ...entry, extraMs: 0 } : entry)),
    ...long,
    ...(options.policy.hasRepetitions ? first.flatMap(repeatOf) : []),
  ];
  const rest = others
    .filter((entry) => !long.includes(entry))
    .map((entry) => (has(entry, 'restarts-in-turn') ? { ...entry, preset: { isPaced: true } } : entry));
  return [...alone.map((entry) => [entry]), ...joinAll(rest, options.overlap ?? 1)];
}

/**
 * Adds slow links and a slow disk on the leader to a membership change. The change aims at a follower, because the node
 * with the slow disk must stay a member.
 */
function slowedDown(together: Window, faults: readonly Fault[]): Window {
  const [entry] = together;
  if (entry?.isSlowedDown !== true || together.length > 1) return together;
  const slowing = SLOWING.filter(({ fault }) => faults.some(({ name }) => name === fault.name));
  return [...slowing, { ...entry, target: { prefer: 'follower', draw: 0 } }];
}

function repeatOf({ fault }: UnscheduledFault): UnscheduledFault[] {
  const { repeatMs } = fault;
  if (repeatMs === undefined) return [];
  return [{ fault, preset: { isRepeat: true }, extraMs: repeatMs - PACED_MS.sequence }];
}

function has({ fault }: UnscheduledFault, effect: Effect): boolean {
  return fault.effects?.includes(effect) === true;
}

/**
 * Changes of members come late, because they may remove a node that a goal names. A fault on all nodes comes last,
 * because it reveals what the earlier faults have left on the disks.
 */
function stageOf(entry: UnscheduledFault): number {
  const { fault } = entry;
  return [fault.isSlow === true, has(entry, 'changes-members'), fault.reach === 'all'].lastIndexOf(true);
}
