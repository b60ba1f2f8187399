import { set } from '@seaworthy/porcupine';
import { z } from 'zod';

import { linearizable } from '../../checkers/linearizable.ts';
import { SetCheck } from './set-check.ts';
import { gen } from '../../generators/gen.ts';
import { converging, doneWhenListed } from '../converging.ts';
import { CONSISTENCY_OPTIONS, parseOptions, type ConsistencyOptions } from '../options.ts';
import { argument, listOfElements } from '../results.ts';
import type { Workload } from '../workload.ts';

/** `add` of unique numbers, and `read` of all elements of a set. */
export function setWorkload(given?: ConsistencyOptions): Workload {
  const options = parseOptions('set', z.strictObject(CONSISTENCY_OPTIONS), given);
  const operations = gen.mix([({ unique }) => ({ f: 'add', value: unique() }), { f: 'read' }], [3, 1]);
  return {
    ...converging({
      name: 'set',
      options,
      f: 'read',
      start: (ms) => new SetCheck(ms),
      linearizable: linearizable(set),
    }),
    generator: gen.perKey(operations, { ...options, prefix: 'set' }),
    done: doneWhenListed('add'),
    results: { add: argument, read: listOfElements },
  };
}
