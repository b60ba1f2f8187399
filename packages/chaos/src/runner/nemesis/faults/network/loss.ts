import { z } from 'zod';

import { parseDefinition } from '../../../../util/parse-definition.ts';
import type { Fault } from '../../interface/fault.ts';
import { trafficOptionsSchema, type TrafficFaultOptions } from './choose-links.ts';
import { trafficFault } from './traffic-fault.ts';

export interface LossOptions extends TrafficFaultOptions {
  /** The probability that a packet is dropped, above 0 and up to 1. By default, the seed chooses 0.1, 0.2 or 0.4. */
  readonly probability?: number;
}

const schema = trafficOptionsSchema.extend({ probability: z.number().positive().max(1).optional() });

/** Drops packets at random. Throws `bad_arguments`. */
export function loss(options: LossOptions = {}): Fault {
  const { probability } = parseDefinition('loss', schema, options);
  return trafficFault(
    {
      name: 'loss',
      colour: '#b5527d',
      sample: { loss: 0.5 },
      plan: ({ random }) => ({ loss: probability ?? random.pick([0.1, 0.2, 0.4]) }),
      describe: (shape) => `a loss of ${Number(((shape.loss ?? 0) * 100).toPrecision(3))} % of the packets`,
      effect: ({ dropped, packets }) =>
        dropped === 0 ? undefined : `${dropped} of ${packets} packets of the nodes were dropped`,
      advice: 'was dropped; raise the probability, or make the workload busier',
    },
    options,
  );
}
