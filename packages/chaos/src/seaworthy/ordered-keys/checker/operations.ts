import type { HistoryEvent, OperationEvent } from '../../../runner/history/event.ts';
import type { KeysAnswer, KeysRequest, WatchRevision, WatchedKeys } from '../../../runner/history/keys.ts';

/** One operation on ordered keys. */
export interface KeysOperation {
  readonly process: number;
  readonly f: string;
  readonly request: KeysRequest;
  readonly outcome: 'ok' | 'fail' | 'info';
  readonly answer: KeysAnswer | undefined;
  readonly error: string | undefined;
  /** If the requested revision was compacted: the first revision that is still available. */
  readonly since: number | undefined;
  /** History indices; `to` is Infinity if the outcome is indeterminate. */
  readonly from: number;
  readonly to: number;
  /** Nanoseconds since the start of the run. */
  readonly began: number;
  readonly ended: number;
}

/** A single key that was written at a revision. */
export interface KeyWrite {
  readonly name: string;
  readonly revision: number;
  readonly from: number;
  readonly to: number;
  readonly ended: number;
}

/** The events that one watch received, with the points in the history at which they arrived. */
export interface WatchLog {
  readonly name: string;
  readonly watch: WatchedKeys;
  /** The first revision that the watch asked for. */
  readonly since: number;
  readonly parts: readonly WatchBatch[];
}

export interface WatchBatch {
  readonly told: readonly WatchRevision[];
  readonly through: number;
  readonly at: number;
  readonly time: number;
}

export function nameOf({
  process,
  f,
  from,
  to,
}: Pick<KeysOperation, 'process' | 'f' | 'from' | 'to'>): string {
  return `process ${process}'s ${f} (index ${from}–${to === Infinity ? '…' : to})`;
}

/** The operations on ordered keys in a history, in the order in which they began. */
export function keysOperationsIn(history: Iterable<HistoryEvent>): readonly KeysOperation[] {
  const open = new Map<number, OperationEvent>();
  const operations: KeysOperation[] = [];
  const add = (invoked: OperationEvent, ended: OperationEvent | null): void => {
    const { process, f, request, index: from, time: began } = invoked;
    if (request === undefined) return;
    const outcome = ended === null || ended.type === 'invoke' ? 'info' : ended.type;
    const isOver = ended !== null && outcome !== 'info';
    operations.push({
      process,
      f,
      request,
      outcome,
      from,
      began,
      answer: outcome === 'ok' ? ended?.answer : undefined,
      error: ended?.error,
      since: ended?.since,
      to: isOver ? ended.index : Infinity,
      ended: isOver ? ended.time : Infinity,
    });
  };
  for (const event of history) {
    if (event.process === 'nemesis') continue;
    if (event.type === 'invoke') {
      open.set(event.process, event);
      continue;
    }
    const invoked = open.get(event.process);
    open.delete(event.process);
    if (invoked !== undefined) add(invoked, event);
  }
  for (const invoked of open.values()) add(invoked, null);
  return operations.sort((a, b) => a.from - b.from);
}

const WRITES: ReadonlySet<string> = new Set(['put', 'write', 'append', 'delete', 'cas']);

/** Writes of single keys whose revisions are known. */
export function keyWritesIn(history: Iterable<HistoryEvent>): readonly KeyWrite[] {
  const open = new Map<number, number>();
  const writes: KeyWrite[] = [];
  for (const event of history) {
    if (event.process === 'nemesis') continue;
    const { process, type, f, index, time, value, revision } = event;
    if (type === 'invoke') open.set(process, index);
    const from = open.get(process) ?? index;
    const hasChanged = f === 'cas' || f === 'delete' ? value === true : true;
    if (type !== 'ok' || !WRITES.has(f) || !hasChanged || revision === undefined) continue;
    writes.push({ name: nameOf({ process, f, from, to: index }), revision, from, to: index, ended: time });
  }
  return writes;
}

/** The events of each watch, in the order received. */
export function watchLogsIn(operations: readonly KeysOperation[]): readonly WatchLog[] {
  const watchLogs = new Map<string, WatchLog & { readonly parts: WatchBatch[] }>();
  for (const { request, answer, process, to: at, ended: time } of operations) {
    if (request.do !== 'watch' || answer?.did !== 'watch') continue;
    const { watch } = request;
    const { told, through } = answer;
    const part = { told, through, at, time };
    const known = watchLogs.get(watch.id);
    if (known !== undefined) known.parts.push(part);
    else {
      // Without a requested start revision, the watch starts at the first revision that it reports.
      const since = watch.since ?? told[0]?.revision ?? through + 1;
      watchLogs.set(watch.id, {
        name: `the watch ${watch.id} of process ${process}`,
        watch,
        since,
        parts: [part],
      });
    }
  }
  return [...watchLogs.values()];
}
