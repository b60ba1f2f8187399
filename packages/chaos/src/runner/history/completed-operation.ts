import type { HistoryEvent, OperationEvent } from './event.ts';
import type { Json } from './operation.ts';

/** An invocation together with its outcome. */
export interface CompletedOperation {
  /** The history index of the invocation. */
  readonly index: number;
  /** The history index of the outcome. An operation precedes another if this is below the other's `index`. */
  readonly endIndex: number;
  /** Nanoseconds since the start of the run. */
  readonly time: number;
  readonly endTime: number;
  readonly process: number;
  readonly type: 'ok' | 'fail' | 'info';
  readonly f: string;
  /** Empty if the operation has no key. */
  readonly key: string;
  /** The argument; null if there is none. */
  readonly value: Json;
  /** What the client returned; null unless `type` is `ok`. */
  readonly result: Json;
  /** Whether it is one of the final operations, after all faults were repaired. */
  readonly final: boolean;
  readonly node?: string;
  readonly error?: string;
  /** With a refused `cas`: the value that was there instead, if the client reported it. */
  readonly current?: Json;
}

export function completedOperation(invocation: OperationEvent, outcome: OperationEvent): CompletedOperation {
  const { index, time, process, f, key, value, final = false } = invocation;
  const { type, node = invocation.node, error, current } = outcome;
  return {
    index,
    endIndex: outcome.index,
    time,
    endTime: outcome.time,
    process,
    type: type === 'invoke' ? 'info' : type,
    f,
    key,
    value,
    result: type === 'ok' ? outcome.value : null,
    final,
    ...(node === undefined ? {} : { node }),
    ...(error === undefined ? {} : { error }),
    ...(current === undefined ? {} : { current }),
  };
}

/** Pairs the invocations of a history with their outcomes. */
export class OperationPairing {
  readonly #open = new Map<number, OperationEvent>();

  /** The operation that the event completes, if it does. */
  add(event: HistoryEvent): CompletedOperation | undefined {
    if (event.process === 'nemesis') return undefined;
    const invocation = this.#open.get(event.process);
    if (event.type === 'invoke') this.#open.set(event.process, event);
    else this.#open.delete(event.process);
    return event.type === 'invoke' || invocation === undefined
      ? undefined
      : completedOperation(invocation, event);
  }

  /** The operations without an outcome, as `info`. */
  unfinished(): CompletedOperation[] {
    return [...this.#open.values()].map((invocation) =>
      completedOperation(invocation, { ...invocation, index: Infinity, time: Infinity }),
    );
  }
}
