import { z } from 'zod';

import { LogCheck } from './log-check.ts';
import { gen } from '../../generators/gen.ts';
import { converging, doneWhenListed } from '../converging.ts';
import { CONVERGENCE_OPTIONS, parseOptions, type ConvergenceOptions } from '../options.ts';
import { argument, listOfElements } from '../results.ts';
import type { Workload } from '../workload.ts';

/** `append` of unique numbers, and `read` of a whole log in its order. */
export function logWorkload(given?: ConvergenceOptions): Workload {
  const options = parseOptions('log', z.strictObject(CONVERGENCE_OPTIONS), given);
  const operations = gen.mix([({ unique }) => ({ f: 'append', value: unique() }), { f: 'read' }], [3, 1]);
  return {
    ...converging({ name: 'log', options, f: 'read', start: (ms) => new LogCheck(ms) }),
    generator: gen.perKey(operations, { ...options, prefix: 'log' }),
    done: doneWhenListed('append'),
    results: { append: argument, read: listOfElements },
  };
}
