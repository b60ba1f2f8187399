import type { Explanation } from '../explain/explanation.ts';
import type { Partition } from '../model.ts';
import { isOptional } from '../operation.ts';
import type { Settings } from '../options.ts';
import type { PartitionResult } from '../result.ts';
import type { Outcome } from '../search/scheduler.ts';

/**
 * The result of an invalid partition whose model changes its states. The warning opens the sentence of the
 * explanation too, because that sentence is all that many programs show.
 *
 * @param describe makes the result as for any other model.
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
    // Such a model answers differently each time, which breaks what an explanation relies on.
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
