import {
  isOperation,
  isStateful,
  startGenerator,
  type GeneratorSetting,
  type OperationGenerator,
  type OperationSource,
} from '../generators/generator.ts';
import type { FinalOperations } from './workload.ts';

/** Starts the final operations. This happens before the main phase, so that they can observe it. */
export function startFinal(final: FinalOperations, setting: GeneratorSetting): Required<OperationSource> {
  const start = (generator: OperationGenerator): Required<OperationSource> =>
    startGenerator(isOperation(generator) && !isStateful(generator) ? [generator] : generator, setting);
  if (typeof final !== 'function') return start(final);
  const keys = new Set<string>();
  let source: Required<OperationSource> | undefined;
  return {
    next: (context) => (source ??= start(final({ keys: [...keys] }))).next(context),
    observe(operation) {
      if (operation.key !== '') keys.add(operation.key);
      source?.observe(operation);
    },
  };
}
