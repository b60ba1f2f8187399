import {
  isOperation,
  isStateful,
  startGenerator,
  type GeneratorSetting,
  type OperationGenerator,
  type OperationSource,
} from '../generators/generator.ts';
import type { Operation } from '../history/operation.ts';
import type { FinalOperations } from './workload.ts';

export interface FinalSource extends Required<OperationSource> {
  /** All final operations, or undefined if they come from a generator. Call this only after the main phase. */
  list(): readonly Operation[] | undefined;
}

/** The final operations, unless a generator gives them. */
export function listFinal(given: OperationGenerator): readonly Operation[] | undefined {
  if (isOperation(given) && !isStateful(given)) return [given];
  return Array.isArray(given) && given.every(isOperation) ? given : undefined;
}

/** Starts the final operations. This happens before the main phase, so that they can observe it. */
export function startFinal(final: FinalOperations, setting: GeneratorSetting): FinalSource {
  const start = (given: OperationGenerator): FinalSource => {
    const list = listFinal(given);
    return { ...startGenerator(list ?? given, setting), list: () => list };
  };
  if (typeof final !== 'function') return start(final);
  const keys = new Set<string>();
  let source: FinalSource | undefined;
  const started = (): FinalSource => (source ??= start(final({ keys: [...keys] })));
  return {
    next: (context) => started().next(context),
    list: () => started().list(),
    observe(operation) {
      if (operation.key !== '') keys.add(operation.key);
      source?.observe(operation);
    },
  };
}
