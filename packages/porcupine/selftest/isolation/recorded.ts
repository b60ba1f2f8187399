import type { TransactionModel } from '../../src/isolation/transaction.ts';

/** A step of a generated transaction. If a read of a register found a value, `values` holds exactly that value. */
export interface RecordedStep {
  readonly isWrite: boolean;
  readonly key: number;
  /** The value that was written, or the values that were read. */
  values: number[];
}

/** A generated transaction, as its client saw it. `call` and `return` only order the events. */
export interface Recorded {
  process: number;
  outcome: 'ok' | 'fail' | 'info';
  call: number;
  /** `Infinity` if the transaction never completed. */
  return: number;
  readonly steps: RecordedStep[];
  /** The transaction's position in the commit order that the database reports. */
  commit?: number;
}

/** A generated history. The reference and the checker get the same facts, but share no code. */
export interface RecordedHistory {
  readonly model: TransactionModel;
  readonly transactions: readonly Recorded[];
  /**
   * How much detail the events contain. Invocations always include processes, which are needed to pair them with their
   * completions.
   */
  readonly detail: 'invocations' | 'processes' | 'completions';
  readonly hasCommitOrder: boolean;
}

/** The names under which keys, values and processes appear in the events. */
export interface Names {
  key(key: number): number | string;
  value(value: number, key: number): number | string;
  process(process: number): number;
}

const SAME: Names = { key: (key) => key, value: (value) => value, process: (process) => process };

export interface RecordedEvent {
  readonly process?: number;
  readonly type: 'invoke' | Recorded['outcome'];
  readonly f: 'txn';
  readonly value: readonly unknown[];
  readonly commit?: number;
}

/** The invocation or the completion of a transaction, as Jepsen records it. */
export function eventOf(
  model: TransactionModel,
  { process, steps }: Recorded,
  type: RecordedEvent['type'],
  names = SAME,
): RecordedEvent {
  const isList = model === 'list-append';
  const value = steps.map(({ isWrite, key, values }) => {
    const named = values.map((value) => names.value(value, key));
    if (isWrite) return [isList ? 'append' : 'w', names.key(key), named[0]];
    // An empty list is recorded as nil by some processes, and as an empty array by others.
    const isNil = type !== 'ok' || (named.length === 0 && (!isList || process % 2 === 0));
    return ['r', names.key(key), isNil ? null : isList ? named : named[0]];
  });
  return { process: names.process(process), type, f: 'txn', value };
}

export function eventsOf(history: RecordedHistory, names = SAME): RecordedEvent[] {
  const { model, transactions, detail, hasCommitOrder } = history;
  const events: { at: number; event: RecordedEvent }[] = [];
  for (const transaction of transactions) {
    const { outcome, commit } = transaction;
    if (detail === 'invocations') {
      events.push({ at: transaction.call, event: eventOf(model, transaction, 'invoke', names) });
      if (transaction.return === Infinity) continue;
    }
    const { process, ...rest } = eventOf(model, transaction, outcome, names);
    const event = {
      ...(detail === 'completions' || process === undefined ? {} : { process }),
      ...rest,
      ...(hasCommitOrder && outcome === 'ok' && commit !== undefined ? { commit } : {}),
    };
    events.push({ at: Math.min(transaction.return, Number.MAX_SAFE_INTEGER), event });
  }
  return events.sort((a, b) => a.at - b.at).map(({ event }) => event);
}
