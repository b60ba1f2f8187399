import type { HistoryEvent } from '../history/event.ts';
import { noteOf } from '../history/run-notes.ts';
import type { ReportData } from './data.ts';

/**
 * The times of all crashes, and the start and end of each period in which the runner kept a node down. This includes
 * periods within a sequence.
 */
export function stopsOf(history: readonly HistoryEvent[]): ReportData['stops'] {
  let before: readonly string[] = [];
  return history.flatMap((event) => {
    const { kind, node, topology, at: time = event.time } = noteOf(event) ?? {};
    if (kind === 'crash' && node !== undefined) return [{ node, time }];
    if (topology === undefined) return [];
    const { stopped } = topology;
    const changed = [...before, ...stopped].filter((one) => before.includes(one) !== stopped.includes(one));
    before = stopped;
    return changed.map((one) => ({ node: one, time }));
  });
}
