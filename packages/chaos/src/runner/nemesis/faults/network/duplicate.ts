import type { Fault } from '../../interface/fault.ts';
import { trafficFault } from './traffic-fault.ts';

/**
 * Delivers some messages a second time, up to an election timeout later. It duplicates whole messages, because TCP
 * would discard a duplicate packet.
 */
export const duplicate: Fault = {
  ...trafficFault(
    {
      name: 'duplicate',
      colour: '#7d6bb5',
      sample: { duplication: 0.5 },
      plan: ({ random, electionTimeoutMs }) => ({
        duplication: random.pick([0.2, 0.5]),
        delayMs: electionTimeoutMs / 2,
        jitterMs: electionTimeoutMs / 2,
      }),
      describe: ({ duplication = 0 }) => `duplication of ${100 * duplication} % of the messages`,
      effect: ({ duplicated = 0, packets }) =>
        duplicated === 0 ? undefined : `${duplicated} of ${packets} messages between the nodes arrived twice`,
      advice: 'was duplicated; make the workload busier',
    },
    {},
  ),
  unsupported: ({ relay }) =>
    relay === undefined ? 'only the messages of a program for Maelstrom can be duplicated' : undefined,
};
