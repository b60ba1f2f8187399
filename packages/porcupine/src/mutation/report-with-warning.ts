import type { Explanation } from '../explain/explanation.ts';
import type { Partition } from '../model.ts';
import { isOptional } from '../operation.ts';
import type { Settings } from '../options.ts';
import type { PartitionResult } from '../result.ts';
import type { Outcome } from '../search/scheduler.ts';

/**
 * Builds the result for an invalid partition whose model mutates its states. The warning is also put at the start of
 * the explanation's sentence, because many programs show only that sentence.
 *
 * @param describe builds the normal result, without the warning.
 */
export function reportWithWarning<I, O>(
  warning: string,
  { key, operations }: Partition<I, O>,
  { verdict, method }: Outcome<I, O>,
  settings: Settings<I, O>,
  describe: () => PartitionResult<I, O>,
): PartitionResult<I, O> {
  let result: PartitionResult<I, O>;
  try {
    result = describe();
  } catch {
    // A model that mutates its states can give different answers to the same call, whereas an explanation relies on
    // repeatable answers.
    const explanation = settings.explain ? { explanation: blameAll({ key, operations }) } : {};
    result = { key, verdict, method, operations, ...explanation };
  }
  const { explanation } = result;
  if (explanation === undefined) return { ...result, warning };
  const sentence = `${warning}. With the current model, ${explanation.sentence}`;
  return { ...result, warning, explanation: { ...explanation, sentence } };
}

function blameAll<I, O>({ operations }: Partition<I, O>): Explanation {
  const completed = operations.filter((operation) => !isOptional(operation)).sort((a, b) => a.call - b.call);
  return {
    kind: 'unorderable',
    sentence: 'no order of the operations was found',
    operations: completed.map(({ id }) => id),
    culprit: completed.reduce((last, operation) => (operation.return > last.return ? operation : last)).id,
    minimal: false,
    selfContained: false,
  };
}
