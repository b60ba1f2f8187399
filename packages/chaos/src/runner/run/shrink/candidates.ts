// The plans that shrinking tries.
import { sum } from '../../../util/sum.ts';
import { FAULTS } from '../../nemesis/faults/index.ts';
import type { FaultPlan, ScheduledFault } from '../../nemesis/interface/fault-plan.ts';
import { asPlanned, type OptionalStep } from '../../nemesis/interface/fault.ts';
import { keepFaults } from '../../nemesis/planning/keep-faults.ts';
import type { Failure, PlayedFault } from './failure.ts';

/** Some faults of a plan, the likeliest cause first, and how often they are played. */
export interface Candidate {
  readonly faults: readonly PlayedFault[];
  readonly times: number;
}

/** A plan of this many faults is short enough to understand at a glance. */
export const FEW_FAULTS = 3;
/** Starting and ending a run takes about this long, so a shorter plan is repeated to fill a similar time. */
const FILL_MS = 8000;
/** The sizes of the first plans that are tried. Each plan contains this many of the likeliest faults. */
const WINDOWS = [1, 3, 8, Infinity];
/** A plan without faults lasts at most this multiple of `FILL_MS`. */
const MOST_TIMES_WITHOUT_FAULTS = 4;

export function candidateOf(faults: readonly PlayedFault[], leastTimes = 1): Candidate {
  const filling = Math.round(FILL_MS / sum(faults.map(({ lastedMs }) => lastedMs + 1000)));
  const times = Math.max(leastTimes, Math.min(filling, Math.floor(FEW_FAULTS / faults.length)));
  return { faults, times: faults.length === 0 ? leastTimes : times };
}

/** Candidates with more and more of the faults around the violation. */
export function windowsAround({ suspects, seconds = Infinity }: Failure): Candidate[] {
  if (suspects.length === 0)
    return [
      { faults: [], times: Math.min(Math.floor((1000 * seconds) / FILL_MS) + 1, MOST_TIMES_WITHOUT_FAULTS) },
    ];
  const sizes = new Set(WINDOWS.map((size) => Math.min(size, suspects.length)));
  return [...sizes].map((size) => candidateOf(suspects.slice(0, size)));
}

/**
 * The candidates with fewer faults or steps. Candidates come first if they are the most likely to fail and remove the
 * most.
 */
export function simplerThan({ faults, times }: Candidate): Candidate[] {
  const half = Math.ceil(faults.length / 2);
  const groups = faults.length > FEW_FAULTS ? [faults.slice(0, half), faults.slice(half)] : [];
  const chunk = Math.ceil(faults.length / 4);
  const lessOne = Array.from({ length: Math.ceil(faults.length / Math.max(1, chunk)) }, (_, at) =>
    faults.toSpliced(at * chunk, chunk),
  ).toReversed();
  const singles = chunk > 1 ? faults.map((_, at) => faults.toSpliced(at, 1)).toReversed() : [];
  const fewerSteps = faults.flatMap((fault, at) =>
    stepsOf(fault).map((step) => faults.with(at, leavingOut(fault, step))),
  );
  const lists =
    faults.length === 1
      ? [...fewerSteps, []]
      : [faults.slice(0, 1), ...groups, ...lessOne, ...singles, ...fewerSteps];
  return lists
    .filter(() => faults.length > 0)
    .map((list) => candidateOf(list, list.length === 0 ? 1 : times));
}

/**
 * Turns a candidate into a plan. A single sequence is prolonged instead of being repeated, because it repeats its own
 * rounds.
 */
export function planOf({ faults: played, times }: Candidate, original: FaultPlan): FaultPlan {
  const faults = played.map(({ lastedMs: _, goal: __, isFiller: ___, ...fault }) => fault);
  const [first] = faults;
  if (first === undefined)
    return { ...original, faults, leftOut: [], timeLimitSeconds: (times * FILL_MS) / 1000 };
  if (times === 1 || faults.length > 1 || optionalStepsOf(first) === undefined)
    return keepFaults(original, faults, times);
  // Use the time that the sequence really lasted. It always finishes its minimum number of rounds, which may take far
  // longer than was planned.
  const { lastedMs } = played[0] as PlayedFault;
  const longer = { ...first, stopMs: first.startMs + Math.round(times * lastedMs) };
  return keepFaults(
    { ...original, faults: original.faults.map((one) => (one.id === first.id ? longer : one)) },
    [longer],
  );
}

/** Such as `kill, pause, twice`. */
export function describePlan({ faults }: FaultPlan): string {
  // Shrinking may have kept only a repetition of a fault, such as `f1#2`.
  const once = [...new Map(faults.map((fault) => [fault.id.split('#')[0], fault])).values()];
  const times = faults.length / once.length;
  const names = once.length > FEW_FAULTS + 1 ? `${once.length} faults` : once.map(describeFault).join(', ');
  if (names === '') return 'no fault';
  return times > 1 && Number.isInteger(times)
    ? `${names}, ${times === 2 ? 'twice' : `${times} times`}`
    : names;
}

function describeFault(fault: ScheduledFault): string {
  const without = omittedOf(fault).map((step) => step.replaceAll('-', ' '));
  return without.length === 0 ? fault.action.kind : `${fault.action.kind} (no ${without.join(', no ')})`;
}

function optionalStepsOf({ action }: ScheduledFault): readonly OptionalStep[] | undefined {
  return asPlanned(
    FAULTS.map(({ fault }) => fault),
    action,
  )?.optionalSteps;
}

function omittedOf({ action }: ScheduledFault): readonly OptionalStep[] {
  return (action as { readonly without?: readonly OptionalStep[] }).without ?? [];
}

function stepsOf(fault: ScheduledFault): readonly OptionalStep[] {
  return (optionalStepsOf(fault) ?? []).filter((step) => !omittedOf(fault).includes(step));
}

function leavingOut(fault: PlayedFault, step: OptionalStep): PlayedFault {
  const action = { ...fault.action, without: [...omittedOf(fault), step] };
  return { ...fault, action };
}
