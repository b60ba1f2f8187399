// The order of a default run without a time limit: every class of fault once, from mild to harsh, and then what finds most
// again, with the remaining goals. An application loses its dependencies before that, and its services afterwards.
import type { Random } from '../../../util/random.ts';
import type { Effect } from '../../history/effects.ts';
import { latency } from '../faults/network/latency.ts';
import { isSequence, type Fault } from '../interface/fault.ts';
import { shuffle } from '../interface/shuffle.ts';
import { PACED_MS } from './lengths.ts';
import { fromMildToHarsh, type PlannerOptions } from './planner.ts';
import { joinAll, type UnscheduledFault, type Window } from './windows.ts';

/** Slow enough for a service to be nearly always in the middle of a job, and too quick for a timeout. */
const SLOW_LINK = latency({ ms: 50, on: 'node' });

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
): Window[] {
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
    ...(options.policy.hasRepetitions ? first.flatMap(repeatOf) : []),
  ];
  const rest = others
    .filter((entry) => !long.includes(entry))
    .map((entry) => (has(entry, 'restarts-in-turn') ? { ...entry, preset: { isPaced: true } } : entry));
  return [...alone.map((entry) => [entry]), ...joinAll(rest, options.overlap ?? 1)];
}

function repeatOf({ fault }: UnscheduledFault): UnscheduledFault[] {
  const { repeatMs } = fault;
  if (repeatMs === undefined) return [];
  return [{ fault, preset: { isRepeat: true }, extraMs: repeatMs - PACED_MS.sequence }];
}

function has({ fault }: UnscheduledFault, effect: Effect): boolean {
  return fault.effects?.includes(effect) === true;
}

/** A goal may name a node that a change of members removes. The last fault shows what all others have left on the disks. */
function stageOf(entry: UnscheduledFault): number {
  const { fault } = entry;
  return [fault.isSlow === true, has(entry, 'changes-members'), fault.reach === 'all'].lastIndexOf(true);
}
