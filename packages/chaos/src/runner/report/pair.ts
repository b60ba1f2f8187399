import type { HistoryEvent, NoteRecord, OperationEvent } from '../history/event.ts';
import { noteOf } from '../history/run-notes.ts';

/** An invocation and its completion, which is missing if the operation was still pending at the end. */
export interface PairedOperation {
  readonly invoke: OperationEvent;
  readonly completion?: OperationEvent;
}

export interface PairedHistory {
  readonly operations: readonly PairedOperation[];
  readonly notes: readonly (NoteRecord & { readonly time: number })[];
  /** Completions without an invocation, and second invocations of a process that was busy. */
  readonly unplaced: number;
}

/**
 * Pairs each invocation with the completion of the same process. A report is needed most when something has gone wrong,
 * so a malformed history is not rejected. The events that can be paired are shown, and the others are counted.
 */
export function pairHistory(history: readonly HistoryEvent[]): PairedHistory {
  const operations: { invoke: OperationEvent; completion?: OperationEvent }[] = [];
  const open = new Map<number, { invoke: OperationEvent; completion?: OperationEvent }>();
  const notes: (NoteRecord & { time: number })[] = [];
  let unplaced = 0;
  for (const event of history) {
    if (event.process === 'nemesis') {
      const note = noteOf(event);
      if (note !== undefined && note.kind !== 'topology' && note.kind !== 'assertion')
        notes.push({ ...note, time: event.time });
      continue;
    }
    if (event.type === 'invoke') {
      if (open.has(event.process)) unplaced += 1;
      const operation = { invoke: event };
      open.set(event.process, operation);
      operations.push(operation);
      continue;
    }
    const operation = open.get(event.process);
    if (operation === undefined) unplaced += 1;
    else operation.completion = event;
    open.delete(event.process);
  }
  return { operations, notes, unplaced };
}
