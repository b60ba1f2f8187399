import { z } from 'zod';

import { parseDefinition } from '../../util/parse-definition.ts';
import { actionSchemaOf, targetSchema } from './faults/action-schemas.ts';
import { FAULTS } from './faults/index.ts';
import { faultPlanSchema, type FaultPlan } from './interface/fault-plan.ts';

const BUILT_IN: ReadonlySet<string> = new Set([...FAULTS.map(({ fault }) => fault.name), 'partition-links']);

/** Recognises a target that a user's fault got from `context.target()`. */
const withOurTarget = z.object({
  target: targetSchema
    .pick({ prefer: true })
    .loose()
    .refine((target) => 'draw' in target),
});

/**
 * Validates a stored or edited plan. Throws `bad_arguments`, with `source` in the message.
 *
 * @param ownKinds the names of the faults that the test brings itself. Such a fault may have the name of a built-in one and
 *   other fields. So a missing field is a mistake only once these names are known.
 */
export function parseFaultPlan(source: string, given: unknown, ownKinds?: readonly string[]): FaultPlan {
  const schemaOf = (action: { readonly kind: string }): z.ZodObject | undefined => {
    if (!BUILT_IN.has(action.kind) || ownKinds?.includes(action.kind) === true)
      return withOurTarget.safeParse(action).success ? z.object({ target: targetSchema }) : undefined;
    const schema = actionSchemaOf(action.kind);
    return ownKinds === undefined ? schema?.partial() : schema;
  };
  const schema = faultPlanSchema.superRefine(({ faults }, context) => {
    for (const [at, { action }] of faults.entries())
      for (const { path, message } of schemaOf(action)?.safeParse(action).error?.issues ?? [])
        context.addIssue({ code: 'custom', path: ['faults', at, 'action', ...path], message });
  });
  return parseDefinition(source, schema, given);
}
