import { ILLEGAL } from '../model.ts';
import type { Model, Partition } from '../model.ts';
import type { Operation } from '../operation.ts';

export interface SlowInput {
  readonly key: string;
  readonly value: number;
}

/**
 * A model that is slow to check. Every order leads to a different state, and a negative value is illegal in every
 * state, so the search tries every order.
 */
export const slow: Model<string, SlowInput, null> = {
  name: 'slow',
  init: () => '',
  step: (state, { value }) => (value < 0 ? ILLEGAL : `${state}.${value}`),
  partition: byKey,
};

/** Throws at the value 13. */
export const broken: Model<number, SlowInput, null> = {
  name: 'broken',
  init: () => 0,
  step(state, { value }) {
    if (value === 13) throw new RangeError('unlucky');
    return state + value;
  },
  partition: byKey,
};

/** Never returns from its first step. */
export const stuck: Model<number, SlowInput, null> = {
  name: 'stuck',
  init: () => 0,
  step() {
    for (;;);
  },
};

/** Exits the thread that runs it. */
export const leaving: Model<number, SlowInput, null> = {
  name: 'leaving',
  init: () => 0,
  step: () => process.exit(7),
};

/** Not a model. */
export const nothing = { name: 'nothing' };

type SlowOperation = Operation<SlowInput, null>;

function byKey(operations: readonly SlowOperation[]): Partition<SlowInput, null>[] {
  const keys = [...new Set(operations.map(({ input }) => input.key))];
  return keys.map((key) => ({ key, operations: operations.filter(({ input }) => input.key === key) }));
}

/** Creates operations that all overlap, each in its own process. */
export function overlapping(key: string, values: readonly number[], firstId = 0): SlowOperation[] {
  return values.map((value, i) => {
    const id = firstId + i;
    return { id, process: id, input: { key, value }, output: null, call: 0, return: 1 };
  });
}
