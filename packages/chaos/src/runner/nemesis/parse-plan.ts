import { z } from 'zod';

import { parseDefinition } from '../../util/parse-definition.ts';
import { actionSchemaOf, preferSchema, targetSchema } from './faults/action-schemas.ts';
import { FAULTS } from './faults/index.ts';
import { faultPlanSchema, type FaultPlan } from './interface/fault-plan.ts';

const BUILT_IN: ReadonlySet<string> = new Set([...FAULTS.map(({ fault }) => fault.name), 'partition-links']);

type Action = FaultPlan['faults'][number]['action'];
type Issue = z.core.$ZodIssue;

/** Recognises a target that a user's fault got from `context.target()`. */
const withOurTarget = z.object({
  target: z.looseObject({ prefer: preferSchema }).refine((target) => 'draw' in target),
});

/**
 * Validates a stored or edited plan. Throws `bad_arguments`, with `source` in the message.
 *
 * @param ownKinds the names of the faults that the test defines itself. Such a fault may share its name with a built-in
 * fault but have different fields. If `ownKinds` is not given, an action whose shape differs from the built-in action
 * is therefore accepted.
 */
export function parseFaultPlan(source: string, given: unknown, ownKinds?: readonly string[]): FaultPlan {
  const schema = faultPlanSchema.superRefine(({ faults }, context) => {
    for (const [at, { action }] of faults.entries())
      for (const { path, message } of mistakesIn(action, ownKinds))
        context.addIssue({ code: 'custom', path: ['faults', at, 'action', ...path], message });
  });
  return parseDefinition(source, schema, given);
}

function mistakesIn(action: Action, ownKinds: readonly string[] | undefined): readonly Issue[] {
  if (BUILT_IN.has(action.kind) && ownKinds?.includes(action.kind) !== true) {
    const issues = actionSchemaOf(action.kind)?.safeParse(action).error?.issues ?? [];
    if (ownKinds !== undefined || !issues.some((issue) => showsOtherForm(issue, action))) return issues;
  }
  if (!withOurTarget.safeParse(action).success) return [];
  return z.object({ target: targetSchema }).safeParse(action).error?.issues ?? [];
}

/** Whether the action lacks a field of the built-in fault, or has a plain value where that fault has an object. */
function showsOtherForm(issue: Issue, action: Action): boolean {
  const found = issue.path.reduce<unknown>((part, key) => Reflect.get(Object(part) as object, key), action);
  return found === undefined || (issue.code === 'invalid_type' && issue.expected === 'object');
}
