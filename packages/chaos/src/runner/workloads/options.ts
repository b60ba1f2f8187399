import type { IsolationLevel } from '@seaworthy/porcupine';
import { ISOLATION_LEVELS, parseIsolationLevel } from '@seaworthy/porcupine/internal';
import { z } from 'zod';

import { definedOf, type Defined } from '../../util/defined-of.ts';
import { parseDefinition } from '../../util/parse-definition.ts';
import { showValue } from '../../util/show-value.ts';

export interface KeyOptions {
  /**
   * How many keys are in use at a time. Default: the run's option `keys`, or else the workload's own default. If this
   * option, the run's option and `operationsPerKey` are all unset, `kv` and `register` add further keys on which a lost
   * write stays visible.
   */
  readonly keys?: number;
  /**
   * A key is retired after this many operations, so that reads and histories stay short. Default 100, or 200 for `kv`.
   */
  readonly operationsPerKey?: number;
}

export interface ConvergenceOptions extends KeyOptions {
  /** How long a final read that lacks acknowledged writes is repeated before they count as lost. Default 15,000. */
  readonly convergenceMs?: number;
}

export interface ConsistencyOptions extends ConvergenceOptions {
  /**
   * With `eventual`, which is the default, no acknowledged write may be missing at the end. Also, no element may appear
   * twice, or appear without having been written.
   */
  readonly consistency?: 'linearizable' | 'eventual';
}

export const CONVERGENCE_MS = 15_000;

const count = z.int().positive().optional();

export const KEY_OPTIONS = { keys: count, operationsPerKey: count } as const;
export const CONVERGENCE_OPTIONS = {
  ...KEY_OPTIONS,
  convergenceMs: z.number().nonnegative().optional(),
} as const;
export const CONSISTENCY_OPTIONS = {
  ...CONVERGENCE_OPTIONS,
  consistency: z.enum(['linearizable', 'eventual']).optional(),
} as const;

/** Reads any name of an isolation level. */
export const isolationLevel: z.ZodType<IsolationLevel> = z.unknown().transform((given, context) => {
  try {
    return parseIsolationLevel(z.string().parse(given));
  } catch {
    const message = `expected one of ${ISOLATION_LEVELS.join(', ')}, found ${showValue(given)}`;
    context.addIssue({ code: 'custom', message });
    return z.NEVER;
  }
});

/** The level that a field `isolation` names, if it is set. Throws `bad_arguments`. */
export function parseIsolation(isolation: unknown): IsolationLevel | undefined {
  return parseDefinition('options', z.object({ isolation: isolationLevel.optional() }), { isolation })
    .isolation;
}

/** Validates the options of a built-in workload, and leaves out those that are undefined. Throws `bad_arguments`. */
export function parseOptions<Schema extends z.ZodObject>(
  name: string,
  schema: Schema,
  given: unknown = {},
): Defined<z.output<Schema>> {
  return definedOf(parseDefinition(`workloads.${name}`, schema, given));
}
