import type { HistoryEvent } from '../history/event.ts';
import { warn } from '../../util/unknown-names.ts';

/** The runner cannot check the fault of a test's own nemesis, and refusing one without evidence would break working tests. */
export function warnOfUnprovedFaults(history: readonly HistoryEvent[]): void {
  const unproved = history.flatMap((event) => {
    if (event.process !== 'nemesis' || event.f !== 'stop' || !('status' in event.value)) return [];
    const { kind, status, evidence, measured } = event.value;
    return status === 'installed' && evidence === undefined && measured === undefined ? [kind] : [];
  });
  for (const kind of new Set(unproved))
    warn(
      `the nemesis recorded ${kind} as installed without evidence; the verdict assumes that it took effect`,
    );
}
