import { parseDefinition } from '../../../../util/parse-definition.ts';
import { rateSchema } from '../../../environment/controls/network/link-shape.ts';
import type { Fault } from '../../interface/fault.ts';
import { trafficOptionsSchema, type TrafficFaultOptions } from './choose-links.ts';
import { trafficFault } from './traffic-fault.ts';

export interface NarrowOptions extends TrafficFaultOptions {
  /**
   * The rate of each link, including headers. It must be at least 8,000. By default, the seed chooses 32,000 or
   * 128,000.
   */
  readonly bitsPerSecond?: number;
}

const schema = trafficOptionsSchema.extend({ bitsPerSecond: rateSchema.optional() });

/** Limits the bandwidth of links. Packets queue for about a second, and are dropped beyond that. Throws `bad_arguments`. */
export function narrow(options: NarrowOptions = {}): Fault {
  const { bitsPerSecond } = parseDefinition('narrow', schema, options);
  return trafficFault(
    {
      name: 'narrow',
      colour: '#7d8a2e',
      sample: { bitsPerSecond: 8000 },
      plan: ({ random }) => ({ bitsPerSecond: bitsPerSecond ?? random.pick([32_000, 128_000]) }),
      describe: (shape) => `a limit of ${(shape.bitsPerSecond ?? 0) / 1000} kbit/s`,
      effect: ({ throttled, overflowed, packets }) =>
        throttled + overflowed === 0
          ? undefined
          : `the nodes' ${packets} packets had to wait for the link ${throttled} times, and ${overflowed} were dropped because its queue was full`,
      advice: 'had to wait; lower the bandwidth, or make the workload busier',
    },
    options,
  );
}
