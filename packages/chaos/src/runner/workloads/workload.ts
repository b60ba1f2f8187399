// A workload says what the clients do and what makes the outcome right: a generator, checkers, and optionally initial
// and final operations. The built-in ones are values of this same type. Each has a folder here and a line in
// `workloads.ts`.
import { ISOLATION_LEVELS, type IsolationLevel } from '@seaworthy/porcupine';
import { z } from 'zod';

import type { Checker } from '../checkers/checker.ts';
import type { Checkers } from '../checkers/checkers-of.ts';
import {
  EXPECTED_GENERATOR,
  isGenerator,
  isOperation,
  type OperationGenerator,
  type StatefulGenerator,
} from '../generators/generator.ts';
import type { CompletedOperation } from '../history/completed-operation.ts';
import type { Json, Operation } from '../history/operation.ts';
import type { Completion } from '../history/recorder.ts';
import { functionSchema, parseDefinition } from '../../util/parse-definition.ts';

/** Workloads of single keys, whose histories are checked key by key. */
export type SingleKeyWorkloadName = 'kv' | 'register';

/** Workloads of ordered keys, whose histories are checked by their revisions. */
export type OrderedKeysWorkloadName = 'txn' | 'watch' | 'lease' | 'lock';

/** An operation is performed once. A function is called once, with all keys that the workload has used. */
export type FinalOperations =
  | Operation
  | readonly Operation[]
  | ((used: { readonly keys: readonly string[] }) => Operation | readonly Operation[] | StatefulGenerator)
  | StatefulGenerator;

/** How the runner sees, between faults, that a system has done a job that it accepted. A job is an acknowledged write. */
export interface Done {
  /** The read that shows it. A function gives one for each job, or undefined for a write that needs no further work. */
  readonly ask: Operation | ((job: CompletedOperation) => Operation | undefined);
  /** Whether the result of that read shows the job as done. */
  readonly when: (result: Json, job: CompletedOperation) => boolean;
}

/** What the clients do, and what makes the outcome right. */
export interface Workload {
  /** Letters, digits, dots and dashes. */
  readonly name: string;
  /** Performed one after another before the first fault, each until it succeeds. */
  readonly initial?: Operation | readonly Operation[];
  readonly generator: OperationGenerator;
  /** Performed after all faults are repaired, each until it succeeds. */
  readonly final?: FinalOperations;
  /** How long the system may take to settle before the final reads, and its nodes may answer them differently. Default 15,000. */
  readonly convergenceMs?: number;
  /** How the runner sees that a job is done, or `'acknowledged'` if the system does no work in the background. */
  readonly done?: Done | 'acknowledged';
  /** With several, `invalid` beats `unknown`, which beats `valid`. */
  readonly checker: Checkers;
  /** The functions that change nothing, so that a timeout counts as `fail`. Default: `read` and `get`. */
  readonly reads?: readonly string[];
  /**
   * By function: the result which says that a write changed nothing, such as `{ cas: false }`. Such a write does not show that the
   * system is available. Default: `false` if the function also answers `true`, and `null` if it also answers a call without argument
   * with a value.
   */
  readonly refusals?: Readonly<Record<string, null | boolean | number | string>>;
  /**
   * By function: converts the value of an `ok` outcome (null if there is none) to the one that is recorded. A
   * conversion that throws ends the run with `bad_client`; its message says what was expected.
   */
  readonly results?: Readonly<Record<string, (value: Json, operation: Operation) => Json>>;
  /** The isolation level that its transactions need. Clients learn it, so as to ask the database for it. */
  readonly isolation?: IsolationLevel;
  /** The label of an operation in the report. */
  readonly describe?: (operation: CompletedOperation) => string;
  /** For a built-in workload: the options from which `analyze` recreates it. */
  readonly options?: Readonly<Record<string, Json>>;
  /** For a built-in workload: its checkers for the rules of a run, each named after its rule. */
  readonly rules?: readonly Checker[];
  /** @internal Set if the final operations and `rules` compare the nodes, so that the runner does not. */
  readonly readsEveryNode?: boolean;
  /** Set for `kv` and `register`, whose operations a `TestClient` can perform too. */
  readonly storeModel?: SingleKeyWorkloadName;
}

/** The part of a workload that client processes perform. */
export interface ClientActivity extends Omit<Workload, 'checker'> {
  /**
   * Set if its operations carry a `request`, in place of a `value` that its name defines. Makes the completion from what the client
   * has `returned`, whose `common` fields are validated already. Throws `bad_client`.
   */
  readonly completeRequest?: (operation: Operation, common: Completion, returned: unknown) => Completion;
  /** Asked in rounds after the final operations, until it has nothing for any process. Its operations are not retried. */
  readonly drain?: OperationGenerator;
}

function isChecker(value: unknown): boolean {
  const { name, start } = (value ?? {}) as Record<string, unknown>;
  return typeof value === 'function' || (typeof name === 'string' && typeof start === 'function');
}

const generator = z.custom(isGenerator, `expected ${EXPECTED_GENERATOR}`);

const schema = z.strictObject({
  name: z.string().regex(/^[\w.-]+$/, 'expected letters, digits, dots and dashes'),
  initial: z
    .custom((value) => [value].flat().every(isOperation), 'expected an operation or a list of operations')
    .optional(),
  generator,
  final: generator.optional(),
  checker: z.custom(
    (value) => [value].flat().length > 0 && [value].flat().every(isChecker),
    'expected a function, a checker { name, start }, or a list of these',
  ),
  convergenceMs: z.number().nonnegative().optional(),
  done: z
    .preprocess(
      (value) => (value === 'acknowledged' ? undefined : value),
      z
        .strictObject(
          {
            ask: z.custom(
              (value) => typeof value === 'function' || isOperation(value),
              'expected an operation, or a function that gives one',
            ),
            when: functionSchema,
          },
          "expected { ask, when }, or 'acknowledged'",
        )
        .optional(),
    )
    .optional(),
  reads: z.array(z.string()).optional(),
  refusals: z.record(z.string(), z.union([z.null(), z.boolean(), z.number(), z.string()])).optional(),
  results: z.record(z.string(), functionSchema).optional(),
  isolation: z.enum(ISOLATION_LEVELS).optional(),
  describe: functionSchema.optional(),
  options: z.record(z.string(), z.json()).optional(),
  rules: z.array(z.custom(isChecker)).optional(),
  readsEveryNode: z.boolean().optional(),
  storeModel: z.enum(['kv', 'register']).optional(),
});

/** Validates a workload and gives it its type. Throws `bad_arguments`. */
export function defineWorkload(workload: Workload): Workload {
  parseDefinition('workload', schema, workload);
  return workload;
}
