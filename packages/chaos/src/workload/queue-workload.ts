import { queue } from '@seaworthy/porcupine';
import { z } from 'zod';

import { linearizable } from '../checkers/linearizable.ts';
import { QueueCheck } from '../checkers/queue-check.ts';
import { gen } from '../generators/gen.ts';
import { converging } from './converging.ts';
import { CONSISTENCY_OPTIONS, parseOptions, type ConsistencyOptions } from './options.ts';
import { argument, wholeNumber } from './results.ts';
import type { Workload } from './workload.ts';

/** `enqueue` of unique numbers, and `dequeue`, which returns null from an empty queue. */
export function queueWorkload(given?: ConsistencyOptions): Workload {
  const options = parseOptions('queue', z.strictObject(CONSISTENCY_OPTIONS), given);
  // More enqueues than dequeues, so that elements stay in the queue through faults.
  const operations = gen.mix([({ unique }) => ({ f: 'enqueue', value: unique() }), { f: 'dequeue' }], [5, 4]);
  return {
    ...converging({
      name: 'queue',
      options,
      f: 'dequeue',
      start: (ms) => new QueueCheck(ms),
      linearizable: linearizable(queue),
    }),
    generator: gen.perKey(operations, {
      ...options,
      prefix: 'queue',
      // Each dequeue of unknown outcome excuses a loss, and multiplies the orders that a search must try.
      retireAfter: ({ f, type }) => f === 'dequeue' && type === 'info',
    }),
    results: {
      enqueue: argument,
      dequeue: (value) =>
        value === null ? null : wholeNumber(value, 'a whole number, or null if it is empty'),
    },
  };
}
