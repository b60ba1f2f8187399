import { parseDefinition } from '../../../../util/parse-definition.ts';
import type { Fault } from '../../interface/fault.ts';
import { withRecipe } from '../../interface/recipes.ts';
import {
  chooseLinks,
  fieldsFor,
  fixedLinks,
  trafficOptionsSchema,
  type LinkPlan,
  type TrafficFaultOptions,
} from './choose-links.ts';
import { PARTITION, type PartitionState } from './partition.ts';

/** Cuts the links that the options name, by default those of one node. Throws `bad_arguments`. */
export function partition(options: TrafficFaultOptions = {}): Fault {
  const { name = 'partition-links', port } = parseDefinition('partition', trafficOptionsSchema, options);
  const on = fixedLinks(options) ?? 'node';
  const fault: Fault<LinkPlan, PartitionState> = {
    ...PARTITION,
    ...fieldsFor(on),
    name,
    plan: (context) => ({
      on,
      port,
      target: context.target(on === 'link' ? 1 : 0.5),
      peerDraw: context.random.fraction(),
    }),
    prepare: async (plan, context) => {
      const { links, nodes, where } = await chooseLinks(plan, context);
      return { links, nodes, description: `a cut ${where}` };
    },
  };
  return withRecipe({ factory: 'partition', options }, fault);
}
