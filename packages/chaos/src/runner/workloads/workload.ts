// A workload defines what the clients do and how the outcome is judged. It consists of a generator, checkers, and
// optionally initial and final operations. The built-in workloads have this same type. Each of them has a folder here
// and a line in `workloads.ts`.
import type { IsolationLevel } from '@seaworthy/porcupine';
import { ISOLATION_LEVELS } from '@seaworthy/porcupine/internal';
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

/**
 * The operations at the end of a run. A given operation is performed once. A given function is called once, with all
 * keys that the workload has used.
 */
export type FinalOperations =
  | Operation
  | readonly Operation[]
  | ((used: { readonly keys: readonly string[] }) => Operation | readonly Operation[] | StatefulGenerator)
  | StatefulGenerator;

/**
 * How the runner finds out, between faults, whether the system has finished a job that it accepted. Every acknowledged
 * write counts as a job.
 */
export interface Done {
  /**
   * The read that shows whether a job is done. If this is a function, it returns the read for each job, or undefined
   * for a write that needs no further work.
   */
  readonly ask: Operation | ((job: CompletedOperation) => Operation | undefined);
  /** Whether the result of that read shows the job as done. */
  readonly when: (result: Json, job: CompletedOperation) => boolean;
}

/** What the clients do, and how the outcome is judged. */
export interface Workload {
  /** Letters, digits, dots and dashes. */
  readonly name: string;
  /** Performed one after another before the first fault, each until it succeeds. */
  readonly initial?: Operation | readonly Operation[];
  readonly generator: OperationGenerator;
  /** Performed after all faults are repaired, each until it succeeds. */
  readonly final?: FinalOperations;
  /**
   * How long the system may take to settle before the final reads. Its nodes may also answer those reads differently
   * for this long. Default 15,000.
   */
  readonly convergenceMs?: number;
  /** How the runner sees that a job is done. */
  readonly done?: Done;
  /**
   * One or more checkers. If their verdicts differ, `invalid` takes precedence over `unknown`, and `unknown` over
   * `valid`.
   */
  readonly checker: Checkers;
  /** The functions that change nothing, so that a timeout counts as `fail`. Default: `read` and `get`. */
  readonly reads?: readonly string[];
  /**
   * For each function, the result which means that a write changed nothing, such as `{ cas: false }`. Such a write is
   * no evidence that the system is available.
   *
   * No other result is a refusal, so `{}` declares that there are none. Without this field, a run is inconclusive if
   * every write after the last fault gets an answer that looks like a refusal.
   */
  readonly refusals?: Readonly<Record<string, null | boolean | number | string>>;
  /**
   * For each function, a converter from the value of an `ok` outcome (null if the outcome has no value) to the value
   * that is recorded. If a converter throws, the run ends with `bad_client`, and the error's message says what was
   * expected.
   */
  readonly results?: Readonly<Record<string, (value: Json, operation: Operation) => Json>>;
  /**
   * The isolation level that the workload's transactions need. It is passed to the clients, so that they can request it
   * from the database.
   */
  readonly isolation?: IsolationLevel;
  /** The label of an operation in the report. */
  readonly describe?: (operation: CompletedOperation) => string;
  /** For a built-in workload: the options from which `analyze` recreates it. */
  readonly options?: Readonly<Record<string, Json>>;
  /** For a built-in workload: the checkers that enforce the rules of a run. Each checker is named after its rule. */
  readonly rules?: readonly Checker[];
  /**
   * @internal Set if the final operations and `rules` already compare the nodes. The runner then skips its own
   * comparison.
   */
  readonly readsEveryNode?: boolean;
  /** Set for `kv` and `register`, whose operations a `TestClient` can perform too. */
  readonly storeModel?: SingleKeyWorkloadName;
}

/** A workload as a test writes it. */
export interface WorkloadDefinition extends Omit<Workload, 'done'> {
  /**
   * How the runner sees that a job is done, or `'acknowledged'` if the system does no work in the background. A run
   * refuses a workload of your own that lacks it.
   */
  readonly done?: Done | 'acknowledged';
}

/** A registered symbol, because a test file may use its own copy of this package. */
const ACKNOWLEDGED = Symbol.for('seaworthy.chaos.acknowledged');

/** Whether the workload was defined with `done: 'acknowledged'`. */
export function isDoneWhenAcknowledged({ done }: Workload): boolean {
  return done !== undefined && ACKNOWLEDGED in done;
}

/** The part of a workload that client processes perform. */
export interface ClientActivity extends Omit<Workload, 'checker'> {
  /**
   * Set if the activity's operations carry a `request` instead of the `value` that the operation's name defines. Builds
   * the completion from the client's result, `returned`. The `common` fields of that result have already been
   * validated. Throws `bad_client`.
   */
  readonly completeRequest?: (operation: Operation, common: Completion, returned: unknown) => Completion;
  /**
   * A generator that runs after the final operations. It is polled in rounds until it has no operation left for any
   * process. Its operations are not retried.
   */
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
export function defineWorkload(workload: WorkloadDefinition): Workload {
  parseDefinition('workload', schema, workload);
  if (workload.done !== 'acknowledged') return workload as Workload;
  const done = { ask: () => undefined, when: () => true, [ACKNOWLEDGED]: true };
  return { ...workload, ...inheritedFields(workload), done };
}

/**
 * The fields that an instance of a class inherits, and that spreading it therefore omits. Getters and methods run on the
 * instance itself, because they may use its private fields.
 */
function inheritedFields(workload: WorkloadDefinition): Partial<Workload> {
  const fields = Object.keys(schema.shape) as (keyof WorkloadDefinition)[];
  return Object.fromEntries(
    fields
      .filter((field) => field in workload && !Object.hasOwn(workload, field))
      .map((field) => {
        const value: unknown = workload[field];
        if (typeof value !== 'function') return [field, value];
        // The results name a checker after its function, and `bind` would change that name.
        return [field, Object.defineProperty(value.bind(workload), 'name', { value: value.name })];
      }),
  );
}
