import type { CompletedOperation } from '../history/completed-operation.ts';
import { expectArgument, expectCount, expectGenerators } from './arguments.ts';
import {
  isWait,
  startGenerator,
  type OperationGenerator,
  type OperationSource,
  type StatefulGenerator,
} from './generator.ts';
import { KeyPool } from './key-pool.ts';

export interface PerKeyOptions {
  /** Keys are named like `k0_3`. Default `k`. */
  readonly prefix?: string | undefined;
  /** How many keys are in use at a time. Default: the run's option `keys`, or 8. */
  readonly keys?: number | undefined;
  /** A key is retired after this many operations, so that its history stays short. Default 100. */
  readonly operationsPerKey?: number | undefined;
  /** A key is also retired after an operation for which this is true. */
  readonly retireAfter?: ((operation: CompletedOperation) => boolean) | undefined;
}

const POLL_MS = 5;

/**
 * Runs a copy of the generator for each key, and sets the `key` of its operations (Jepsen's independent keys). A key is
 * replaced by a fresh key when its operations are used up or its generator has ended.
 */
export function perKey(generator: OperationGenerator, options: PerKeyOptions = {}): StatefulGenerator {
  const { prefix = 'k', operationsPerKey = 100, retireAfter = () => false } = options;
  expectGenerators('perKey', generator);
  expectArgument('perKey', typeof prefix === 'string', 'a string as the prefix', prefix);
  expectArgument('perKey', typeof retireAfter === 'function', 'a function as retireAfter', retireAfter);
  for (const count of [options.keys ?? 1, operationsPerKey]) expectCount('perKey', count, 1);
  return {
    start(setting) {
      const keys = options.keys ?? setting.keys ?? 8;
      const pool = new KeyPool({ prefix, keys, operationsPerKey, separator: '_' });
      const copies = new Map<string, { source: Required<OperationSource>; ended: Set<number> }>();
      return {
        next(context) {
          for (let attempt = 0; attempt <= keys; attempt++) {
            const key = pool.take(context.random);
            let copy = copies.get(key);
            if (copy === undefined) {
              for (const old of copies.keys()) if (!pool.has(old)) copies.delete(old);
              copy = { source: startGenerator(generator, setting), ended: new Set() };
              copies.set(key, copy);
            }
            const next = copy.ended.has(context.process) ? null : copy.source.next(context);
            if (next !== null && !isWait(next)) return { ...next, key };
            pool.giveBack(key);
            if (next === null && copy.ended.add(context.process).size === setting.processes.length)
              pool.retire(key);
          }
          return { waitMs: POLL_MS };
        },
        observe(operation) {
          copies.get(operation.key)?.source.observe(operation);
          if (retireAfter(operation)) pool.retire(operation.key);
        },
      };
    },
  };
}
