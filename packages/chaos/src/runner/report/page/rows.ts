import { lowerBound } from '@seaworthy/porcupine/page';
import type { Model } from './model.ts';

/** One line of the timeline: the operations of one process, or of processes that followed each other. */
export interface Row {
  readonly label: string;
  readonly processes: readonly number[];
  /** Numbers of operations, in the order of their invocations. */
  readonly operations: Int32Array;
  /** Set for the processes that compare the nodes, whose operations overlap. */
  readonly isFinal?: boolean;
}

/**
 * Gives each process a row. As in Jepsen, a process that loses an answer is replaced by a new process, whose number is
 * higher by the concurrency. These processes share a row, so each row represents one thread of the runner. The many
 * processes that only compare the nodes at the end share one row per node.
 */
export function makeRows(model: Model): readonly Row[] {
  const { experiment, notes, operations } = model.data;
  const threads = experiment.concurrency;
  const finalFrom = notes.find(({ phase }) => phase === 'final reads')?.time ?? Infinity;
  const all = Array.from({ length: model.count }, (_, i) => i);
  const processOf = (i: number): number => model.process[i]!;
  const clients = new Set(
    all.filter((i) => processOf(i) < threads || model.start[i]! < finalFrom).map(processOf),
  );
  const ofClients = all.filter((i) => clients.has(processOf(i)));
  const readers = group(
    model,
    all.filter((i) => !clients.has(processOf(i))),
    (i) => `final ${operations.nodes[operations.node[i]!] ?? ''}`,
  ).map((row) => ({ ...row, isFinal: true }));
  if (clients.size > threads && threads > 0) {
    const shared = group(model, ofClients, (i) => String(processOf(i) % threads));
    if (shared.every((row) => isSequential(model, row.operations))) return [...shared, ...readers];
  }
  return [...group(model, ofClients, (i) => String(processOf(i))), ...readers];
}

function group(model: Model, operations: readonly number[], labelOf: (operation: number) => string): Row[] {
  const rows = new Map<string, number[]>();
  for (const i of operations) {
    const label = labelOf(i);
    if (!rows.has(label)) rows.set(label, []);
    rows.get(label)!.push(i);
  }
  return [...rows]
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
    .map(([label, own]) => ({
      label,
      processes: [...new Set(own.map((i) => model.process[i]!))],
      operations: Int32Array.from(own),
    }));
}

function isSequential(model: Model, operations: Int32Array): boolean {
  for (let i = 1; i < operations.length; i++) {
    const previous = operations[i - 1]!;
    if (model.data.operations.duration[previous]! < 0) continue;
    if (model.start[operations[i]!]! < model.end[previous]!) return false;
  }
  return true;
}

/** The position in a row of the first operation that may still be open at `time`. */
export function firstOpenAt(model: Model, row: Row, time: number): number {
  if (row.isFinal === true) return 0;
  const after = lowerBound(row.operations.length, time, (i) => model.start[row.operations[i]!]!);
  return Math.max(0, after - 1);
}
