import { strict as assert } from 'node:assert';
import { createWriteStream, type WriteStream } from 'node:fs';
import { finished } from 'node:stream/promises';

import { warn } from '../../util/unknown-names.ts';
import {
  isCheckedApart,
  type FaultRecord,
  type HistoryEvent,
  type KeyFunction,
  type KeysFunction,
  type NemesisEvent,
  type NoteRecord,
  type OperationEvent,
} from './event.ts';
import type { KeysAnswer, KeysRequest } from './keys.ts';
import { readShape } from './schema.ts';

/** An operation that a client process invokes on one key. */
export interface Invocation extends Pick<OperationEvent, 'key' | 'value'> {
  readonly f: KeyFunction;
  readonly request?: never;
}

/** An operation on ordered keys; `key` and `value` are only for display. */
export type KeysInvocation = Pick<OperationEvent, 'key' | 'value'> & {
  readonly f: KeysFunction;
  readonly request: KeysRequest;
};

/** An operation of any workload. */
export type AnyInvocation = Pick<
  OperationEvent,
  'f' | 'key' | 'value' | 'request' | 'workload' | 'beside' | 'final' | 'comparison'
>;

/** How an operation ended. If `value` is missing, the value of the invocation is used. */
export interface Completion {
  readonly type: 'ok' | 'fail' | 'info';
  readonly value?: OperationEvent['value'];
  readonly node?: string;
  readonly revision?: number;
  readonly commit?: number | string;
  readonly current?: Exclude<OperationEvent['current'], undefined>;
  readonly error?: string;
  readonly answer?: KeysAnswer;
  /** @internal For a request that asked for a compacted revision: the first revision that is still available. */
  readonly since?: number;
}

type Revision = (event: HistoryEvent) => HistoryEvent;

/** Nanoseconds from a fixed moment; never goes back. */
export type MonotonicNanoseconds = () => bigint;

/** Where recorded lines go. */
export interface HistorySink {
  write(line: string): void;
  /** Resolves when everything written is in the file. Rejects if anything failed to get there. */
  end(): Promise<void>;
}

/** Lines are written in batches, because one write per line would take a tenth of the runner's time. */
const BATCH = { ms: 50, characters: 65_536 };

/** Appends to a file. Lines are buffered while the disk is slow, so that recording never blocks a client. */
export function fileSink(path: string): HistorySink {
  const stream: WriteStream = createWriteStream(path, { flags: 'wx', highWaterMark: 1 << 20 });
  const done = finished(stream);
  // `end()` reports the failure; until then it must not be an unhandled rejection.
  done.catch(() => undefined);
  let [text, timer] = ['', undefined as NodeJS.Timeout | undefined];
  const flush = (): void => {
    clearTimeout(timer);
    stream.write(text);
    [text, timer] = ['', undefined];
  };
  return {
    write: (line) => {
      text += `${line}\n`;
      if (text.length > BATCH.characters) flush();
      else timer ??= setTimeout(flush, BATCH.ms);
    },
    end: async () => {
      if (text !== '') flush();
      stream.end();
      await done;
    },
  };
}

/**
 * Records the history in the order of observation. A sequence number gives that order, and the times come from the
 * monotonic clock. Wall clocks are not used.
 */
export class Recorder {
  readonly #sink: HistorySink | null;
  readonly #keysSink: HistorySink | null;
  readonly #monotonic: MonotonicNanoseconds;
  readonly #start: bigint;
  readonly #events: HistoryEvent[] = [];
  readonly #keeps: boolean | number;
  #keptCharacters = 0;
  #hasWarned = false;
  #count = 0;
  #lastTime = 0;
  readonly #open = new Map<number, OperationEvent>();
  readonly #listeners = new Set<(event: HistoryEvent) => void>();
  #heldBack: HistoryEvent[] | undefined;
  #ended = false;

  /**
   * Without a sink, the events are kept in memory only. Events that are checked separately go to `keysSink`, if there
   * is one.
   *
   * `keeps` says whether {@link events} retains the events, which would fill the memory in an endless recording. If it
   * is a number, only the latest events are retained, up to that many characters of JSON.
   */
  constructor(
    sink: HistorySink | null,
    monotonic: MonotonicNanoseconds = () => process.hrtime.bigint(),
    keysSink: HistorySink | null = null,
    keeps: boolean | number = true,
  ) {
    this.#keeps = keeps;
    this.#sink = sink;
    this.#keysSink = keysSink;
    this.#monotonic = monotonic;
    this.#start = monotonic();
  }

  /** Nanoseconds since the start. */
  now(): number {
    return Number(this.#monotonic() - this.#start);
  }

  /** Whether {@link events} has every event so far. */
  get isComplete(): boolean {
    return this.#events.length === this.#count;
  }

  get events(): readonly HistoryEvent[] {
    if (this.#keeps !== false && !this.isComplete && !this.#hasWarned) {
      this.#hasWarned = true;
      warn('in a long run, recorder.events has only the latest events; use recorder.subscribe() for all');
    }
    return this.#events;
  }

  /** Calls `listener` with every event from now on until the returned function is called. */
  subscribe(listener: (event: HistoryEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  invoke(process: number, invocation: AnyInvocation, node?: string): OperationEvent {
    const { f, key, value, request } = invocation;
    const before = this.#open.get(process);
    assert(
      before === undefined,
      `process ${process} invoked ${f} while its ${before?.f ?? ''} of index ${before?.index ?? ''} is open`,
    );
    const { index, time } = this.#stamp();
    const asked: OperationEvent = { index, time, process, type: 'invoke', f, key, value };
    const event = {
      ...asked,
      ...marksOf(invocation),
      ...(node === undefined ? {} : { node }),
      ...(request === undefined ? {} : { request }),
    };
    this.#open.set(process, event);
    this.#record(event);
    return event;
  }

  complete(process: number, completion: Completion): OperationEvent {
    const invoked = this.#open.get(process);
    assert(invoked !== undefined, `process ${process} completed an operation that it had not invoked`);
    this.#open.delete(process);
    const { index, time } = this.#stamp();
    const { f, key, value } = invoked;
    const head = { index, time, process, type: completion.type, f, key, value };
    const event = { ...head, ...completion, ...marksOf(invoked) };
    this.#record(event);
    return event;
  }

  /**
   * Records the start of a fault. Like {@link stopFault}, it warns if the record could not be read back from the
   * history file.
   */
  startFault(fault: FaultRecord): void {
    checkFault('start', fault);
    this.#recordNemesis('start', fault);
  }

  stopFault(fault: FaultRecord): void {
    checkFault('stop', fault);
    this.#recordNemesis('stop', fault);
  }

  note(note: NoteRecord): void {
    this.#recordNemesis('note', note);
  }

  /**
   * Withholds the events of `step` from the file and the listeners until `step` has ended. `step` returns a function,
   * which is applied to each withheld event before it is recorded. `held` grows while `step` runs.
   *
   * @internal
   */
  async revise(step: (held: readonly HistoryEvent[]) => Promise<Revision | undefined>): Promise<void> {
    assert(this.#heldBack === undefined, 'events are held back already');
    const held: HistoryEvent[] = (this.#heldBack = []);
    let revision: Revision | undefined;
    try {
      revision = await step(held);
    } finally {
      this.#heldBack = undefined;
      for (const event of held) this.#record(revision?.(event) ?? event);
    }
  }

  /** Completes every pending operation as `info` (indeterminate). */
  abandonOpen(error: string): void {
    for (const process of [...this.#open.keys()]) this.complete(process, { type: 'info', error });
  }

  /** Resolves when the whole history is in the file. Safe to call twice. */
  async end(): Promise<void> {
    if (this.#ended) return;
    this.#ended = true;
    await Promise.all([this.#sink?.end(), this.#keysSink?.end()]);
  }

  #recordNemesis(f: NemesisEvent['f'], value: FaultRecord | NoteRecord): void {
    this.#record({ ...this.#stamp(), process: 'nemesis', type: 'info', f, value });
  }

  #stamp(): { index: number; time: number } {
    // Times never decrease, but they may be equal, because two clock readings can round to the same float64.
    this.#lastTime = Math.max(this.#lastTime, this.now());
    return { index: this.#count++, time: this.#lastTime };
  }

  #record(event: HistoryEvent): void {
    assert(!this.#ended, 'an event came in after the recording had ended');
    if (this.#heldBack !== undefined) return void this.#heldBack.push(event);
    if (this.#keeps !== false) this.#events.push(event);
    const sink = this.#keysSink !== null && isCheckedApart(event) ? this.#keysSink : this.#sink;
    if (sink !== null) this.#write(sink, JSON.stringify(event));
    for (const listener of this.#listeners) listener(event);
  }

  #write(sink: HistorySink, line: string): void {
    sink.write(line);
    this.#keptCharacters += line.length;
    if (typeof this.#keeps !== 'number' || this.#keptCharacters <= this.#keeps) return;
    this.#events.splice(0, Math.ceil(this.#events.length / 2));
    this.#keptCharacters /= 2;
  }
}

/** The fields that an invocation and its completion both carry. */
function marksOf({
  workload,
  beside,
  final,
  comparison,
}: AnyInvocation): Pick<OperationEvent, 'workload' | 'beside' | 'final' | 'comparison'> {
  return {
    ...(workload === undefined ? {} : { workload }),
    ...(beside === undefined ? {} : { beside }),
    ...(final === undefined ? {} : { final }),
    ...(comparison === undefined ? {} : { comparison }),
  };
}

/** Only warns, because the live run can still be judged. */
function checkFault(f: 'start' | 'stop', value: FaultRecord): void {
  const shape = readShape(JSON.parse(JSON.stringify({ process: 'nemesis', type: 'info', f, value })));
  if (!shape.ok)
    warn(`${f}Fault(): expected ${shape.expected}, found ${shape.found}; \`analyze\` will refuse this run`);
}
