import type { IsolationLevelName, Step, TransactionModel } from '@seaworthy/porcupine';
import { impliesLevel } from '@seaworthy/porcupine/internal';
import { z } from 'zod';

import { isolation } from '../../checkers/isolation.ts';
import { TransactionDurabilityCheck } from './transaction-durability.ts';
import type { GeneratorSetting, OperationSource } from '../../generators/generator.ts';
import { TransactionGenerator, type TransactionShape } from '../../generators/transaction-generator.ts';
import type { Json, Operation } from '../../history/operation.ts';
import { definedOf } from '../../../util/defined-of.ts';
import { isSwitchedOff } from '../../../util/heuristics.ts';
import { untilSettledWithRechecks } from '../until-settled.ts';
import {
  CONVERGENCE_MS,
  CONVERGENCE_OPTIONS,
  isolationLevel,
  parseOptions,
  type ConvergenceOptions,
} from '../options.ts';
import { listOfElements, wholeNumber } from '../results.ts';
import type { Workload } from '../workload.ts';

export interface TransactionOptions extends TransactionShape, Pick<ConvergenceOptions, 'convergenceMs'> {
  /** The level that the system promises. Default `strict-serializable`. */
  readonly isolation?: IsolationLevelName;
}

const KEYS_PER_FINAL_READ = 8;

const schema = z.strictObject({
  isolation: isolationLevel.optional(),
  keys: CONVERGENCE_OPTIONS.keys,
  convergenceMs: CONVERGENCE_OPTIONS.convergenceMs,
  writesPerKey: z.int().positive().optional(),
  maxSteps: z.int().min(1).max(1000).optional(),
});

export function listAppendWorkload(given?: TransactionOptions): Workload {
  return transactionWorkload('list-append', given);
}

export function rwRegisterWorkload(given?: TransactionOptions): Workload {
  return transactionWorkload('rw-register', given);
}

/** `txn`: a list of steps that read and write lists or registers, as one transaction. */
export function transactionWorkload(
  model: TransactionModel,
  given?: TransactionOptions,
  { isMultiPrimary = false } = {},
): Workload {
  const options = parseOptions(model, schema, given);
  const { isolation: level = 'strict-serializable', convergenceMs = CONVERGENCE_MS, ...shape } = options;
  const start = ({ keys }: GeneratorSetting): OperationSource => {
    const generator = new TransactionGenerator(
      model,
      { ...definedOf({ keys }), ...shape },
      !isSwitchedOff('vary-keys'),
    );
    return { next: ({ random }) => ({ f: 'txn', value: generator.next(random) }) };
  };
  // Only strict serializability forbids a stale final read.
  const staleMs = level === 'strict-serializable' ? 0 : convergenceMs;
  const durability = (): TransactionDurabilityCheck =>
    new TransactionDurabilityCheck(model, impliesLevel(level, 'read-committed'), staleMs, isMultiPrimary);
  const readAll = (keys: readonly string[]): Operation => ({
    f: 'txn',
    value: keys.map((key) => ['r', JSON.parse(key) as Json, null]),
  });
  // Limit a recheck to `maxSteps` keys. The checker judges a recheck like any transaction, and a system may promise
  // nothing for a transaction with more steps.
  const keysPerRecheck = Math.min(KEYS_PER_FINAL_READ, shape.maxSteps ?? Infinity);
  return {
    name: model,
    options,
    isolation: level,
    generator: { start },
    final: untilSettledWithRechecks(durability, readAll, KEYS_PER_FINAL_READ, keysPerRecheck),
    checker: isolation(model, level),
    convergenceMs,
    rules: [{ name: 'durability', start: durability }],
    results: { txn: (value, operation) => answeredSteps(model, value, operation) },
  };
}

/**
 * Verifies that the client returned the steps that it was given. A step that the client dropped, moved or changed would
 * otherwise count as an anomaly of the system.
 */
function answeredSteps(model: TransactionModel, value: Json, operation: Operation): Json {
  const asked = operation.value as readonly Step[];
  if (!Array.isArray(value) || value.length !== asked.length)
    throw new TypeError('expected the same steps, with the value of each read filled in');
  return asked.map((step, at) => {
    const answer = (value as readonly Json[])[at];
    const [f, key, found = null] = (Array.isArray(answer) && answer.length === 3 ? answer : []) as Json[];
    if (f !== step[0] || !isSame(key, step[1]) || (f !== 'r' && !isSame(found, step[2]))) {
      const form = step[0] === 'r' ? `["r",${JSON.stringify(step[1])},VALUE]` : JSON.stringify(step);
      throw new TypeError(`expected ${form} as step ${at + 1}`);
    }
    if (f !== 'r') return step;
    if (model === 'list-append') return [f, step[1], listOfElements(found)];
    return [
      f,
      step[1],
      found === null ? null : wholeNumber(found, 'a whole number, or null for a missing key'),
    ];
  });
}

/** A number may come back as a string. */
function isSame(answered: Json | undefined, asked: Json): boolean {
  return answered === asked || answered === JSON.stringify(asked);
}
