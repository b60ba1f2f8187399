import { queue } from '@seaworthy/porcupine';
import { z } from 'zod';

import { linearizable } from '../../checkers/linearizable.ts';
import { QueueCheck, type Delivery } from './queue-check.ts';
import { gen } from '../../generators/gen.ts';
import type { GeneratorContext } from '../../generators/generator.ts';
import type { Operation } from '../../history/operation.ts';
import { converging } from '../converging.ts';
import { CONSISTENCY_OPTIONS, parseOptions, type ConsistencyOptions } from '../options.ts';
import { argument, wholeNumber } from '../results.ts';
import type { Workload } from '../workload.ts';

export interface QueueOptions extends ConsistencyOptions {
  /** `at-least-once` lets an element be dequeued more than once. Default `exactly-once`. */
  readonly delivery?: Delivery;
}

const schema = z
  .strictObject({ ...CONSISTENCY_OPTIONS, delivery: z.enum(['exactly-once', 'at-least-once']).optional() })
  .refine(({ delivery, consistency }) => delivery !== 'at-least-once' || consistency !== 'linearizable', {
    path: ['delivery'],
    message: 'cannot be at-least-once, because a linearizable queue delivers exactly once',
  });

/** `enqueue` of unique numbers, and `dequeue`, which returns null from an empty queue. */
export function queueWorkload(given?: QueueOptions): Workload {
  const options = parseOptions('queue', schema, given);
  const enqueue = ({ unique }: GeneratorContext): Operation => ({ f: 'enqueue', value: unique() });
  const busy = gen.perKey(gen.mix([enqueue, { f: 'dequeue' }], [5, 4]), {
    ...options,
    prefix: 'queue',
    // Each dequeue of unknown outcome excuses a loss, and multiplies the orders that a search must try.
    retireAfter: ({ f, type }) => f === 'dequeue' && type === 'info',
  });
  // These queues hold their elements through every fault. Only the final dequeues read them, so no dequeue of unknown
  // outcome can excuse a loss.
  const backlog = gen.perKey(enqueue, { operationsPerKey: 25, ...options, prefix: 'backlog' });
  return {
    ...converging({
      name: 'queue',
      options,
      f: 'dequeue',
      start: (ms) => new QueueCheck(ms, options.delivery),
      linearizable: linearizable(queue),
    }),
    generator: gen.mix([busy, backlog], [2, 1]),
    refusals: { dequeue: null },
    results: {
      enqueue: argument,
      dequeue: (value) =>
        value === null ? null : wholeNumber(value, 'a whole number, or null if it is empty'),
    },
  };
}
