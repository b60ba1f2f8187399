import type { Span } from '@seaworthy/porcupine/page';

import type { LogRow } from './log-rows.ts';

/**
 * Where the list of logs begins for a range of the timeline. A violation often lasts only milliseconds, and the nodes
 * logged its cause earlier. So a range that has a violation, or no line at all, reaches back to the fault before it,
 * and at least to the last line before it. `rows` and `faults` are in order of time.
 */
export function startOfLogs(
  rows: readonly LogRow[],
  faults: readonly { readonly from: number }[],
  { from, to }: Span,
): number {
  const evidence = rows.find(({ kind, time }) => kind === 'evidence' && time >= from && time <= to);
  const lastLine = rows.findLast(({ kind, time }) => kind === 'line' && time <= to)?.time ?? from;
  if (evidence === undefined && lastLine >= from) return from;
  const fault = faults.findLast((one) => one.from <= (evidence?.time ?? to));
  return Math.min(from, fault?.from ?? 0, lastLine);
}
