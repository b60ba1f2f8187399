import { counter } from '@seaworthy/porcupine';
import { z } from 'zod';

import {
  startGenerator,
  type OperationGenerator,
  type StatefulGenerator,
} from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import { CounterCheck } from './counter-check.ts';
import { linearizable } from '../../checkers/linearizable.ts';
import { gen } from '../../generators/gen.ts';
import { converging } from '../converging.ts';
import { CONSISTENCY_OPTIONS, parseOptions, type ConsistencyOptions } from '../options.ts';
import { argument, wholeNumber } from '../results.ts';
import type { Workload } from '../workload.ts';

/** `share` of the operations read one of the `keys` most recently retired counters. */
const RETIRED = { share: 0.1, keys: 20 };

/** `add` of 1 to a counter that begins at 0, and `read`. Equal amounts keep the search for a linearization short. */
export function counterWorkload(given?: ConsistencyOptions): Workload {
  const options = parseOptions('counter', z.strictObject(CONSISTENCY_OPTIONS), given);
  const operations = gen.mix([{ f: 'add', value: 1 }, { f: 'read' }], [2, 1]);
  return {
    ...converging({
      name: 'counter',
      options,
      f: 'read',
      start: (ms) => new CounterCheck(ms),
      linearizable: linearizable(counter),
    }),
    generator: readingRetired(
      gen.perKey(operations, {
        ...options,
        prefix: 'counter',
        retireAfter: isUnknownAdd,
      }),
    ),
    results: {
      add: argument,
      read: (value) => wholeNumber(value ?? 0, 'a whole number, or null for a missing key'),
    },
  };
}

/** An add of unknown outcome could explain a value that is one too high, so its counter gets no further adds. */
function isUnknownAdd({ f, type }: CompletedOperation): boolean {
  return f === 'add' && type === 'info';
}

/**
 * Adds reads of retired counters. Only a read can show that an add of unknown outcome took effect, and that the add
 * therefore must not be lost.
 */
function readingRetired(generator: OperationGenerator): StatefulGenerator {
  return {
    start(setting) {
      const source = startGenerator(generator, setting);
      let retired: string[] = [];
      return {
        next: (context) =>
          retired.length > 0 && context.random.chance(RETIRED.share)
            ? { f: 'read', key: retired[context.random.below(retired.length)] as string }
            : source.next(context),
        observe(operation) {
          if (isUnknownAdd(operation)) retired = [...retired, operation.key].slice(-RETIRED.keys);
          source.observe(operation);
        },
      };
    },
  };
}
