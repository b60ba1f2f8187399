import { formatDuration } from '../../util/temporal.ts';
import type { CheckerViolation } from '../checkers/checker.ts';
import { displayText } from '../history/display-text.ts';
import type { HistoryEvent, MissingData, OperationEvent } from '../history/event.ts';
import { startOfInjection } from '../history/start-of-injection.ts';
import type { FaultWindow } from '../view/fault-windows.ts';
import type { RunView } from '../view/run-view.ts';
import { byHarshness } from './harshness.ts';

type Windows = readonly FaultWindow[];

/** The answer to an operation, or its invocation if it has no answer. */
type Answer = OperationEvent & { readonly invocation: OperationEvent };

/** Where and when a violation happened. */
export interface Location {
  /**
   * When the violation happened, in nanoseconds. This is the time of the answer to the operation that the checker names
   * in `at`, or else of the last answer to any of the violation's operations. Final reads only reveal what went wrong
   * earlier, so they count only if there is no other operation.
   */
  readonly time: number;
  /** A fault that had ended before this time cannot have caused the violation. */
  readonly since: number;
  /** When the violation became visible, and through which node. */
  readonly seenAt: number;
  readonly node: string | undefined;
  /**
   * The faults that the violation's sentence names, which are the faults between `time` and `seenAt`. If there are
   * fewer than two such faults, the last two suspects are named instead.
   */
  readonly faults: Windows;
  /** Set if `faults` are exactly those that were in force at `time`. */
  readonly areInForce?: boolean;
  /** Every fault that may have caused the violation. */
  readonly suspects: Windows;
}

const NEAREST_FAULTS = 2;
const NAMED_FAULTS = 3;

/** Locates each violation that names operations. */
export function locateViolations(
  history: Iterable<HistoryEvent>,
  violations: readonly CheckerViolation[],
  view: RunView,
): Map<CheckerViolation, Location> {
  const events = findEvents(history, new Set(violations.flatMap(({ operations = [] }) => operations)));
  const injected = view.faults.all.filter(({ status }) => status !== 'skipped');
  const missing = view.notes.flatMap((note) => note.missing ?? []);
  const locations = new Map<CheckerViolation, Location>();
  for (const violation of violations) {
    const { operations = [], at = -1 } = violation;
    const all = operations.flatMap((index) => events.get(index) ?? []).sort((a, b) => a.time - b.time);
    const last = all.at(-1);
    if (last === undefined) continue;
    const { time } = events.get(at) ?? all.findLast((answer) => !isFinal(answer)) ?? last;
    const absence = isFinal(last) ? findAbsence(missing, violation) : undefined;
    const narrowed = absence && narrowDown(absence, events.get(at), injected);
    if (narrowed !== undefined) {
      locations.set(violation, { ...narrowed, time, node: last.node });
      continue;
    }
    // Reads show when the data was seen to be wrong, and not since when. Without a write, any earlier fault is a suspect.
    const hasWrite = all.some(({ invocation }) => view.isWrite(invocation));
    const first = events.get(at) ?? all.reduce((a, b) => (b.invocation.time < a.invocation.time ? b : a));
    const since = hasWrite || (all.length > 1 && events.has(at)) ? first.invocation.time : 0;
    const before = injected.filter((fault) => hasBegun(fault, last.time) && (fault.to ?? Infinity) >= since);
    // A final read does not tell when the data went wrong.
    const isUndated = all.every(isFinal) && !events.has(at);
    const between = isUndated ? before : before.filter(({ to }) => (to ?? Infinity) >= time);
    const faults = between.length >= NEAREST_FAULTS ? between : before.slice(-NEAREST_FAULTS);
    locations.set(violation, { time, since, seenAt: last.time, node: last.node, faults, suspects: before });
  }
  return locations;
}

/** What the reads between the faults have shown of a write that is lost. */
function findAbsence(
  missing: readonly MissingData[],
  { key, at }: CheckerViolation,
): MissingData | undefined {
  if (at === undefined) return undefined;
  return missing.find((one) => one.key === key && (one.writes?.includes(at) ?? true));
}

/**
 * The faults between a write and the first read that lacked it, or undefined if there are none. A read that still
 * returned the write clears no earlier fault, because a cache or another replica may have hidden the loss.
 */
function narrowDown(
  absence: MissingData,
  write: Answer | undefined,
  injected: Windows,
): Omit<Location, 'time' | 'node'> | undefined {
  const since = absence.writes !== undefined && write !== undefined ? write.invocation.time : absence.since;
  const faults = injected.filter(
    (fault) => hasBegun(fault, absence.until) && (fault.to ?? Infinity) >= since,
  );
  return faults.length === 0 ? undefined : { since, seenAt: absence.until, faults, suspects: faults };
}

/**
 * Sorts lost writes by their number of suspects. A fault that loses old and new writes alike is only one of many suspects
 * for the old writes, but may be the only one for the newest.
 */
export function narrowestFirst(
  violations: readonly CheckerViolation[],
  locations: ReadonlyMap<CheckerViolation, Location>,
): CheckerViolation[] {
  const countSuspects = (one: CheckerViolation): number =>
    locations.get(one)?.suspects.length ?? Number.MAX_VALUE;
  return violations.toSorted((a, b) => countSuspects(a) - countSuspects(b));
}

/** For a violation without operations, such as a crash. */
export function locateMoment(time: number, windows: Windows): Location {
  const suspects = windows.filter((fault) => fault.status !== 'skipped' && hasBegun(fault, time));
  return { time, since: 0, seenAt: time, node: undefined, faults: suspects.slice(-NEAREST_FAULTS), suspects };
}

function isFinal({ final, comparison }: Answer): boolean {
  return final === true || comparison !== undefined;
}

function hasBegun(fault: FaultWindow, time: number): boolean {
  return startOfInjection(fault) <= time;
}

/**
 * Finds the answer to each of these operations, or its invocation if it has no answer. The map is keyed by the index of
 * the invocation.
 */
function findEvents(history: Iterable<HistoryEvent>, named: ReadonlySet<number>): Map<number, Answer> {
  const events = new Map<number, Answer>();
  const open = new Map<number, OperationEvent>();
  for (const event of named.size === 0 ? [] : history) {
    if (event.process === 'nemesis') continue;
    if (event.type === 'invoke') open.set(event.process, event);
    const invocation = open.get(event.process);
    // An `info` tells nothing that the invocation did not.
    if (event.type !== 'info' && invocation !== undefined && named.has(invocation.index))
      events.set(invocation.index, { ...invocation, ...event, invocation });
  }
  return events;
}

/**
 * The text that is appended to a violation's sentence, with the harshest faults first. Empty if no fault came before.
 */
export function describeLocation(location: Location | undefined): string {
  if (location === undefined || location.faults.length === 0) return '';
  const faults = location.faults
    .toSorted(byHarshness)
    .map((fault) => `${displayText(fault.description)} at ${formatDuration(startOfInjection(fault) / 1e6)}`);
  if (faults.length > NAMED_FAULTS)
    faults.push(`${faults.splice(NAMED_FAULTS - 1).length} more faults, none of which was harsher`);
  if (location.areInForce === true) return ` Faults in force: ${faults.join('; ')}.`;
  return ` Seen${location.node === undefined ? '' : ` on ${location.node}`} after: ${faults.join('; ')}.`;
}
