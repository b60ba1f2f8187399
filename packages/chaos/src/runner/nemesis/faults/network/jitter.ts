import { parseDefinition } from '../../../../util/parse-definition.ts';
import { delaySchema } from '../../../environment/controls/network/link-shape.ts';
import type { Fault } from '../../interface/fault.ts';
import { trafficOptionsSchema, type TrafficFaultOptions } from './choose-links.ts';
import { describeDelays, trafficFault } from './traffic-fault.ts';

export interface JitterOptions extends TrafficFaultOptions {
  /** The longest delay in each direction. By default, the seed chooses a fifth or half of the election timeout. */
  readonly ms?: number;
}

const schema = trafficOptionsSchema.extend({ ms: delaySchema.min(1).optional() });

/** Delays each packet by a random time from 0 to `ms`, which also reorders them. Throws `bad_arguments`. */
export function jitter(options: JitterOptions = {}): Fault {
  const { ms } = parseDefinition('jitter', schema, options);
  return trafficFault(
    {
      name: 'jitter',
      colour: '#5b7fd6',
      sample: { jitterMs: 1 },
      plan: ({ random, electionTimeoutMs }) => {
        const half = (ms ?? Math.ceil(electionTimeoutMs * random.pick([0.2, 0.5]))) / 2;
        return { delayMs: half, jitterMs: half };
      },
      describe: ({ jitterMs = 0 }) => `random delays of up to ${2 * jitterMs} ms`,
      effect: describeDelays,
      advice: 'was delivered late; make the fault longer than the delay',
    },
    options,
  );
}
