import { parseDefinition } from '../../../../util/parse-definition.ts';
import { delaySchema } from '../../../environment/controls/network/link-shape.ts';
import type { Fault } from '../../interface/fault.ts';
import { trafficOptionsSchema, type TrafficFaultOptions } from './choose-links.ts';
import { describeDelays, trafficFault } from './traffic-fault.ts';

export interface LatencyOptions extends TrafficFaultOptions {
  /** The delay in each direction. By default, the seed chooses a tenth, a fifth or half of the election timeout. */
  readonly ms?: number;
}

const schema = trafficOptionsSchema.extend({ ms: delaySchema.min(1).optional() });

/** Delays every packet by the same time. Throws `bad_arguments`. */
export function latency(options: LatencyOptions = {}): Fault {
  const { ms } = parseDefinition('latency', schema, options);
  return trafficFault(
    {
      name: 'latency',
      colour: '#2f8f9d',
      sample: { delayMs: 1 },
      plan: ({ random, electionTimeoutMs }) => ({
        delayMs: ms ?? Math.ceil(electionTimeoutMs * random.pick([0.1, 0.2, 0.5])),
      }),
      describe: ({ delayMs }) => `a delay of ${delayMs} ms`,
      effect: describeDelays,
      advice: 'was delivered late; make the fault longer than the delay',
    },
    options,
  );
}
