import { counter } from '@seaworthy/porcupine';
import { z } from 'zod';

import { CounterCheck } from './counter-check.ts';
import { linearizable } from '../../checkers/linearizable.ts';
import { gen } from '../../generators/gen.ts';
import { converging } from '../converging.ts';
import { CONSISTENCY_OPTIONS, parseOptions, type ConsistencyOptions } from '../options.ts';
import { argument, wholeNumber } from '../results.ts';
import type { Workload } from '../workload.ts';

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
    generator: gen.perKey(operations, {
      ...options,
      prefix: 'counter',
      // Each add of unknown outcome explains a value that is one too high for as long as its counter is in use.
      retireAfter: ({ f, type }) => f === 'add' && type === 'info',
    }),
    results: {
      add: argument,
      read: (value) => wholeNumber(value ?? 0, 'a whole number, or null for a missing key'),
    },
  };
}
