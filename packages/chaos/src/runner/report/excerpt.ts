import type { CheckerViolation } from '../checkers/checker.ts';
import type { HistoryEvent, OperationEvent } from '../history/event.ts';
import type { Overview } from './data.ts';
import { OverviewBuilder } from './overview.ts';

/** A history of up to this size is shown whole. */
const WHOLE_BYTES = 32 * 1_048_576;
/** The maximum size of the excerpt of a larger history. */
const EXCERPT = { events: 80_000, bytes: 16 * 1_048_576 };
/**
 * How many violations are shown with the surrounding operations. Further violations are shown with only their own
 * operations.
 */
const SURROUNDED = 10;
const LISTED = 50;
/** A violation that is not minimal may name thousands of operations. */
const OPERATIONS_EACH = 40;
/** The maximum number of transactions that are drawn for one cycle. They are taken in the order of the cycle. */
const TRANSACTIONS_EACH = 100;

export interface HistorySize {
  readonly bytes: number;
  /** The index and time of the last event. */
  readonly last: { readonly index: number; readonly time: number };
}

/**
 * The part of a history that fits into a report: all faults and notes, the beginning, the end, and the
 * surroundings of violations. `overview` is set if operations were left out.
 */
export function excerptOf(
  history: Iterable<HistoryEvent>,
  { bytes, last }: HistorySize,
  violations: readonly CheckerViolation[],
): { history: HistoryEvent[]; overview?: Overview } {
  if (bytes <= WHOLE_BYTES) return { history: [...history] };
  const lists = violations.map(({ operations = [] }) => operations.toSorted((a, b) => a - b));
  const named = new Set(lists.slice(0, LISTED).flatMap((list) => list.slice(0, OPERATIONS_EACH)));
  for (const { cycle = [] } of violations.slice(0, LISTED))
    for (const { from } of cycle.slice(0, TRANSACTIONS_EACH)) named.add(from);
  const ends = lists.slice(0, SURROUNDED).flatMap((list) => [...list.slice(0, 1), ...list.slice(-1)]);
  const centres = [0, last.index, ...ends];
  const budget = Math.min(EXCERPT.events, (EXCERPT.bytes / bytes) * last.index);
  const reach = budget / centres.length / 2;
  const overview = new OverviewBuilder(last.time);
  const kept: HistoryEvent[] = [];
  const open = new Map<number, { readonly invoke: OperationEvent; readonly isKept: boolean }>();
  for (const event of history) {
    if (event.process === 'nemesis') {
      kept.push(event);
    } else if (event.type === 'invoke') {
      const isKept = named.has(event.index) || centres.some((at) => Math.abs(at - event.index) <= reach);
      open.set(event.process, { invoke: event, isKept });
      if (isKept) kept.push(event);
    } else {
      const operation = open.get(event.process);
      if (operation === undefined) continue;
      if (operation.invoke.comparison === undefined) overview.add(operation.invoke, event);
      if (operation.isKept) kept.push(event);
    }
  }
  return { history: kept, overview: overview.build() };
}
