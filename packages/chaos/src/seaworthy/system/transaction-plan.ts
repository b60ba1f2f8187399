import type { Step } from '@seaworthy/porcupine';

import type { StoreTransaction } from '../../runner/clients/client.ts';
import { readStep, storedKey, textAfter } from '../../runner/clients/stored-transaction.ts';
import type { KeysAction } from '../../runner/history/transaction.ts';

/** A `list-append` or `rw-register` transaction, expressed as a single Seaworthy transaction plan. */
export interface TransactionPlan {
  readonly plan: { readonly then: readonly KeysAction[] };
  /**
   * Returns the transaction's steps with the values that they read. `found` holds the text that each action of the plan
   * found.
   */
  readonly stepsOf: (found: readonly (string | undefined)[]) => Step[];
}

/**
 * A plan may change a key only once, so all writes to a key are combined into the last one. The result of a read
 * between two writes is computed by applying the earlier writes to the stored value.
 */
export function planOf({ model, steps }: StoreTransaction): TransactionPlan {
  const actions: KeysAction[] = [];
  const deferred = new Map<string, string>();
  const results = steps.map((step, position): ((found: readonly (string | undefined)[]) => Step) => {
    const [f, name] = step;
    const key = storedKey(name);
    const own = deferred.get(key);
    if (f === 'r') {
      const at = actions.push({ get: key }) - 1;
      if (own === undefined) return (found) => readStep(model, name, found[at]);
      return (found) => readStep(model, name, model === 'list-append' ? `${found[at] ?? ''}${own}` : own);
    }
    const value = textAfter(step, own);
    if (steps.slice(position + 1).some(([later, other]) => later !== 'r' && other === name)) {
      deferred.set(key, value);
    } else {
      deferred.delete(key);
      actions.push(f === 'append' ? { append: key, value } : { put: key, value });
    }
    return () => step;
  });
  return { plan: { then: actions }, stepsOf: (found) => results.map((result) => result(found)) };
}
