import { inspect } from 'node:util';

import { z } from 'zod';

import { functionSchema, parseDefinition } from '../../../util/parse-definition.ts';
import { endpointOf, type Endpoint } from '../../environment/endpoint.ts';
import { EFFECTS } from '../../history/effects.ts';
import type { Fault, FaultContext, FaultState, PlanContext, TargetPlan } from './fault.ts';
import { indeterminate, type Evidence } from './injection.ts';

/**
 * The state of a fault that has no `prepare`. It holds the fault's plan, the node that the seed chose, the endpoint at
 * which clients reach that node, and any fields that `start` adds.
 */
export type NodeFaultState<Plan extends object = object> = Plan &
  FaultState & { readonly node: string; readonly endpoint: Endpoint } & Record<string, unknown>;

/** If the fault had an effect, a sentence that says what was observed. Otherwise `false`. */
export type ShortEvidence = Evidence | string | false;

/** A fault as a test writes it. Without `prepare`, it hits one node, which is the leader half of the time. */
export interface FaultDefinition<
  Plan extends object = object,
  State extends FaultState = NodeFaultState<Plan>,
> extends Omit<Fault<Plan, State>, 'plan' | 'prepare' | 'start' | 'evidence' | 'stop'> {
  /** Draws the parameters of one injection from the seed. They must be JSON. */
  plan?(context: PlanContext): Plan;
  /**
   * Picks the nodes when the fault is due. If `plan` returns no target, a target is drawn and passed in as
   * `plan.target`.
   */
  prepare?(plan: Plan & TargetPlan, context: FaultContext): State | Promise<State>;
  start(state: State, context: FaultContext): unknown;
  /** Whether the fault had an effect on the system. Called when the fault ends, before `stop`. */
  evidence(state: State, context: FaultContext): ShortEvidence | Promise<ShortEvidence>;
  /** Undoes the fault. Also called after a `start` that failed, and a second time if it fails itself. */
  stop(state: State, context: FaultContext): unknown;
}

/** A fault in a list: a result of `defineFault`, or a definition that is written in place. */
export type ListedFault = Omit<FaultDefinition, 'prepare'> &
  Pick<FaultDefinition<object, FaultState>, 'prepare'>;

const schema = z.strictObject({
  name: z.string().regex(/^[A-Za-z][\w-]{0,63}$/, 'expected letters, digits and dashes, at most 64'),
  colour: z
    .string()
    .regex(/^#([\da-f]{3}){1,2}$/i, 'expected a colour such as #c8401f')
    .optional(),
  effects: z.array(z.enum(EFFECTS)).optional(),
  minNodes: z.number().int().positive().optional(),
  facilities: z.array(z.enum(['disk', 'cpu', 'clock', 'clients'])).optional(),
  occupies: z.array(z.string()).optional(),
  isSlow: z.boolean().optional(),
  timeoutMs: z.number().positive().optional(),
  unsupported: functionSchema.optional(),
  plan: functionSchema.optional(),
  adapt: functionSchema.optional(),
  prepare: functionSchema.optional(),
  start: functionSchema,
  evidence: functionSchema,
  stop: functionSchema,
  leftOver: functionSchema.optional(),
});

const seen = {
  evidence: z.string().optional(),
  measured: z.record(z.string(), z.union([z.number(), z.string(), z.boolean()])).default({}),
};
const evidenceSchema = z.union([
  z.object({ status: z.literal('installed'), ...seen }),
  z.object({ status: z.literal('indeterminate'), reason: z.string(), ...seen }),
]);

const defined = new WeakSet<object>();

/** Makes a fault from its definition. Throws `bad_arguments` if that is invalid. */
export function defineFault<Plan extends object = object, State extends FaultState = NodeFaultState<Plan>>(
  definition: FaultDefinition<Plan, State>,
): Fault {
  const own = definition as unknown as FaultDefinition<object, FaultState>;
  if (defined.has(own)) return own as Fault;
  const { name, colour, ...rest } = parseDefinition('fault', schema, own);
  const fault: Fault<TargetPlan> = {
    ...(rest as Partial<Fault<TargetPlan>>),
    name,
    ...(colour && { colour: colour.length === 4 ? colour.replaceAll(/\w/g, '$&$&') : colour }),
    ...(own.unsupported && { unsupported: own.unsupported.bind(own) }),
    ...(own.adapt && { adapt: (plan, environment) => ({ ...plan, ...own.adapt?.(plan, environment) }) }),
    ...(own.leftOver && { leftOver: own.leftOver.bind(own) }),
    plan: (context) => {
      const plan = own.plan === undefined ? {} : own.plan(context);
      if (typeof plan !== 'object' || plan === null || Array.isArray(plan) || plan instanceof Promise)
        throw new TypeError(`it must return an object; found ${show(plan)}`);
      return { target: context.target(0.5), ...plan };
    },
    prepare: async (plan, context) => {
      if (own.prepare !== undefined) return await own.prepare(plan, context);
      const { node, note } = await context.choose(plan.target);
      const endpoint = context.environment.nodes.map(endpointOf).find(({ id }) => id === node);
      return { description: `${name} on ${node}${note}`, ...plan, node, endpoint, nodes: [node] };
    },
    start: async (state, context) => void (await own.start(state, context)),
    evidence: async (state, context) => readEvidence(await own.evidence(state, context)),
    stop: async (state, context) => void (await own.stop(state, context)),
  };
  defined.add(fault);
  return fault;
}

/** Definitions may come from untyped JavaScript, so a result that is not clearly evidence never counts as evidence. */
function readEvidence(given: unknown): Evidence {
  if (given === false) return indeterminate('no effect was observed');
  if (typeof given === 'string' && given !== '')
    return { status: 'installed', evidence: given, measured: {} };
  const parsed = evidenceSchema.safeParse(given);
  if (parsed.success) return parsed.data as Evidence;
  return indeterminate(
    `evidence() returned ${show(given)}; it must return a sentence that says what was seen, false, or { status, measured }`,
  );
}

function show(value: unknown): string {
  return inspect(value, { depth: 1, breakLength: Infinity }).slice(0, 120);
}
