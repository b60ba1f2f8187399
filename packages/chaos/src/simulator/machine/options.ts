import type { AnyStateMachine } from '@seaworthy/replica';
import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { functionSchema, parseDefinition } from '../../util/parse-definition.ts';
import { showValue } from '../../util/show-value.ts';
import type { SimulationOptions } from './types.ts';

/** The options, as the simulation uses them. */
export type Settings = SimulationOptions<AnyStateMachine, unknown> & {
  readonly clients: number;
  readonly durationMs: number;
  readonly maxQuietMs: number;
};

/** Thirty days, which is more than 2^31 ms. */
const DEFAULT_MAX_QUIET_MS = 2_592_000_000;
/** A year. */
const MAX_QUIET_MS = 31_622_400_000;

const seed = z.number().int().min(0).max(4_294_967_295);

const factory = z.custom(
  (value) => typeof value === 'function' && !/^class\b/.test(String(value)),
  'expected a function that makes a state machine, such as () => new Counter(), because each member needs a new one at every start',
);

const schema = z.strictObject({
  stateMachine: factory,
  workload: functionSchema,
  invariants: z
    .record(z.string(), functionSchema, 'expected an object with a function for each name')
    .optional(),
  shared: functionSchema.optional(),
  atEnd: functionSchema.optional(),
  model: z
    .custom(
      (value) => hasMethods(value, ['init', 'step']),
      'expected a model of @seaworthy/porcupine, with init and step',
    )
    .optional(),
  seeds: z
    .union([seed.min(1), z.array(seed).min(1)], 'expected how many seeds to run, or a list of whole numbers')
    .optional(),
  timeLimitMs: z.number().positive().optional(),
  clients: z.number().int().min(1).max(100).optional(),
  durationMs: z.number().min(2_000).max(3_600_000).optional(),
  maxQuietMs: z.number().min(0).max(MAX_QUIET_MS).optional(),
  upgradeFrom: factory.optional(),
  ignoreFields: z.array(z.string()).optional(),
  guards: z.boolean().optional(),
  plan: z.string().optional(),
  trace: functionSchema.optional(),
} satisfies Record<keyof Settings, z.ZodType>);

/** Throws `bad_arguments`, with a line for each mistake. */
export function checkOptions(given: unknown): Settings {
  parseDefinition('simulate', schema, given);
  const options = given as SimulationOptions<AnyStateMachine, unknown>;
  checkFactory('stateMachine', options.stateMachine);
  if (options.upgradeFrom !== undefined) checkFactory('upgradeFrom', options.upgradeFrom);
  if (options.plan !== undefined && options.seeds !== undefined)
    throw new ChaosError('bad_arguments', 'simulate: expected seeds or a plan, not both');
  const { clients = 3, durationMs = 8_000, maxQuietMs = DEFAULT_MAX_QUIET_MS } = options;
  return { ...options, clients, durationMs, maxQuietMs };
}

function checkFactory(name: string, make: () => unknown): void {
  const machine = make();
  if (!hasMethods(machine, ['apply', 'snapshot', 'restore']))
    throw new ChaosError(
      'bad_arguments',
      `simulate.${name}: expected it to return an object with apply, snapshot and restore, got ${showValue(machine)}`,
    );
  if (make() === machine)
    throw new ChaosError(
      'bad_arguments',
      `simulate.${name}: expected a new state machine from every call, got the same one twice`,
    );
}

function hasMethods(value: unknown, names: readonly string[]): boolean {
  return (
    typeof value === 'object' &&
    value !== null &&
    names.every((name) => typeof Reflect.get(value, name) === 'function')
  );
}
