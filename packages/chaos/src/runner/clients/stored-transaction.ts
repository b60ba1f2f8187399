import type { Scalar, Step, TransactionModel } from '@seaworthy/porcupine';

import type { StoreTransaction } from './client.ts';

/** The reads and writes of one attempt at a transaction. A read sees the attempt's own writes. */
export interface TextStore {
  get(key: string): Promise<string | undefined> | string | undefined;
  put(key: string, text: string): void;
}

/** The key in the store that corresponds to the key of a step. No other workload uses this prefix. */
export function storedKey(key: Scalar): string {
  return `txn/${String(key)}`;
}

/** The text of a key after a step has written to it. A list has a line for each element. */
export function textAfter([f, , value]: Step, before = ''): string {
  return f === 'append' ? `${before}${JSON.stringify(value)}\n` : JSON.stringify(value);
}

/** The read step whose result is `text`, the stored value of the key. */
export function readStep(model: TransactionModel, key: Scalar, text: string | undefined): Step {
  if (text === undefined) return ['r', key, null];
  return ['r', key, model === 'list-append' ? text.replace(/\n$/, '').split('\n').map(parse) : parse(text)];
}

/**
 * Performs the steps in order, and returns them with the values that they read. An append is performed as a read
 * followed by a write.
 */
export async function performSteps({ model, steps }: StoreTransaction, store: TextStore): Promise<Step[]> {
  const performed: Step[] = [];
  for (const step of steps) {
    const [f, key] = step;
    const text = f === 'w' ? undefined : await store.get(storedKey(key));
    if (f !== 'r') store.put(storedKey(key), textAfter(step, text));
    performed.push(f === 'r' ? readStep(model, key, text) : step);
  }
  return performed;
}

export function isReadOnly({ steps }: StoreTransaction): boolean {
  return steps.every(([f]) => f === 'r');
}

/** Damaged text is kept as it is, so that the checker reports a value that no client wrote. */
function parse(text: string): Scalar {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' ? text : (value as Scalar);
  } catch {
    return text;
  }
}
