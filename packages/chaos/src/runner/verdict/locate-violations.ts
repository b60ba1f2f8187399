import { formatDuration } from '../../util/temporal.ts';
import type { CheckerViolation } from '../checkers/checker.ts';
import { displayText } from '../history/display-text.ts';
import type { HistoryEvent, OperationEvent } from '../history/event.ts';
import type { Results } from './results.ts';

type Windows = Results['faults']['windows'];

/** Where and when a violation happened. */
export interface Location {
  /**
   * In nanoseconds: the answer to the operation that dates it, or else the last answer to its operations. Final reads only
   * reveal what went wrong earlier, so they count only if there is no other operation.
   */
  readonly time: number;
  /** When it showed, and through which node. */
  readonly seenAt: number;
  readonly node: string | undefined;
  /** The faults between those two moments, or else the last ones before. */
  readonly faults: Windows;
}

const NEAREST_FAULTS = 2;

/** Locates those of the violations that name operations. */
export function locateViolations(
  history: Iterable<HistoryEvent>,
  violations: readonly CheckerViolation[],
  windows: Windows,
): Map<CheckerViolation, Location> {
  const events = findEvents(history, new Set(violations.flatMap(({ operations = [] }) => operations)));
  const injected = windows.filter(({ status }) => status !== 'skipped');
  const locations = new Map<CheckerViolation, Location>();
  for (const violation of violations) {
    const { operations = [], at = -1 } = violation;
    const all = operations.flatMap((index) => events.get(index) ?? []).sort((a, b) => a.time - b.time);
    const last = all.at(-1);
    if (last === undefined) continue;
    const { time } =
      events.get(at) ??
      all.findLast(({ final, comparison }) => final !== true && comparison === undefined) ??
      last;
    const before = injected.filter((fault) => hasBegun(fault, last.time));
    const since = before.filter(({ to }) => (to ?? Infinity) >= time);
    const faults = since.length >= NEAREST_FAULTS ? since : before.slice(-NEAREST_FAULTS);
    locations.set(violation, { time, seenAt: last.time, node: last.node, faults });
  }
  return locations;
}

/** For a violation without operations, such as a crash. */
export function locateMoment(time: number, windows: Windows): Location {
  const faults = windows
    .filter((fault) => fault.status !== 'skipped' && hasBegun(fault, time))
    .slice(-NEAREST_FAULTS);
  return { time, seenAt: time, node: undefined, faults };
}

/** A fault is recorded once it is in force, but other nodes may feel it while it is being injected. */
function hasBegun({ from, measured }: Windows[number], time: number): boolean {
  return from - Number(measured?.['injectMs'] ?? 0) * 1e6 <= time;
}

/** By the index of its invocation: the answer to each of these operations, or else the invocation. */
function findEvents(
  history: Iterable<HistoryEvent>,
  named: ReadonlySet<number>,
): Map<number, OperationEvent> {
  const events = new Map<number, OperationEvent>();
  const open = new Map<number, number>();
  for (const event of named.size === 0 ? [] : history) {
    if (event.process === 'nemesis') continue;
    if (event.type === 'invoke') open.set(event.process, event.index);
    const invocation = open.get(event.process) ?? -1;
    // An `info` tells nothing that the invocation did not.
    if (event.type !== 'info' && named.has(invocation))
      events.set(invocation, { ...events.get(invocation), ...event });
  }
  return events;
}

/** What follows the sentence of a violation; empty if no fault came before it. */
export function describeLocation(location: Location | undefined): string {
  if (location === undefined || location.faults.length === 0) return '';
  const faults = location.faults.map(
    ({ description, from }) => `${displayText(description)} at ${formatDuration(from / 1e6)}`,
  );
  if (faults.length > NEAREST_FAULTS + 1)
    faults.splice(1, faults.length - 2, `${faults.length - 2} more faults`);
  return ` Seen${location.node === undefined ? '' : ` on ${location.node}`} after: ${faults.join('; ')}.`;
}
