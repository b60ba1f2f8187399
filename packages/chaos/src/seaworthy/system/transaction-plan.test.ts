import { SeededRandom } from '@seaworthy/core/testing';
import { TRANSACTION_MODELS } from '@seaworthy/porcupine/internal';
import { expect, it } from 'vitest';

import { performSteps, readStep } from '../../runner/clients/stored-transaction.ts';
import { TransactionGenerator } from '../../runner/generators/transaction-generator.ts';
import type { KeysAction } from '../../runner/history/transaction.ts';
import { planOf } from './transaction-plan.ts';

/**
 * Applies the actions to a fake store, and returns what each of them read. Like Seaworthy, this store refuses to change
 * a key twice.
 */
function apply(store: Map<string, string>, actions: readonly KeysAction[]): (string | undefined)[] {
  const changed = new Set<string>();
  const write = (key: string, text: string): undefined => {
    if (changed.has(key)) throw new Error(`${key} is changed twice`);
    changed.add(key);
    store.set(key, text);
  };
  return actions.map((action) => {
    if ('put' in action) return write(action.put, action.value);
    if ('append' in action) return write(action.append, `${store.get(action.append) ?? ''}${action.value}`);
    return store.get((action as { get: string }).get);
  });
}

it.each(TRANSACTION_MODELS)(
  'the plan of a transaction is equivalent to running its steps one by one: %s',
  async (model) => {
    const generator = new TransactionGenerator(model, { keys: 2, writesPerKey: 6, maxSteps: 7 });
    const random = new SeededRandom(1);
    const [planned, stepped] = [new Map<string, string>(), new Map<string, string>()];
    for (let count = 0; count < 100; count++) {
      const transaction = { model, steps: generator.next(random) };
      const { plan, stepsOf } = planOf(transaction);
      expect(stepsOf(apply(planned, plan.then))).toEqual(
        await performSteps(transaction, {
          get: (key) => stepped.get(key),
          put: (key, text) => stepped.set(key, text),
        }),
      );
    }
    expect(planned).toEqual(stepped);
  },
);

it('readStep reads damaged text as a value that no client wrote', () => {
  expect(readStep('list-append', 1, '1\n2x\n3\n')).toEqual(['r', 1, [1, '2x', 3]]);
  expect(readStep('list-append', 1, '')).toEqual(['r', 1, ['']]);
  expect(readStep('rw-register', 1, 'null')).toEqual(['r', 1, 'null']);
});
