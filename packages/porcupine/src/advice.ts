import type { HistoryFormat } from './history/format.ts';
import type { History } from './history/history.ts';
import type { CellInput, CellOutput } from './values/cell.ts';
import { mayStartAnywhere, typeValue } from './models/register/starting-at.ts';
import type { Model } from './model.ts';
import type { Operation } from './operation.ts';
import type { CheckResult, PartitionResult } from './result.ts';

/** Jepsen's formats, in which a read of `nil` may mean "unknown", as it does for Knossos. */
const OF_JEPSEN: ReadonlySet<HistoryFormat | undefined> = new Set(['edn', 'jepsen-txt', 'jepsen-log']);

/**
 * For each model, the condition under which its fast path applies. Keep in step with docs/reference/checker.md#models-of-the-checker.
 */
const QUICK: Readonly<Record<string, string>> = {
  register: 'every value is written once, and every refused cas returns the current value',
  'cas-register': 'every value is written once, and every refused cas returns the current value',
  kv: 'every value is written once, every refused cas returns the current value, and nothing is appended or deleted',
  counter: 'all additions have the same amount',
  set: 'every value is added once, and a history that reads the whole set removes nothing',
  queue: 'every value is enqueued once, and either the history is valid or no dequeue has an unknown outcome',
  mutex: 'each owner has one operation at a time, and none is refused',
  'list-append': 'every value is appended once',
};

/**
 * What the user has already specified, and which limit flags the command has.
 *
 * @internal
 */
export interface AdviceOptions {
  /** Whether the user has specified what `nil` means. */
  readonly knowsNil: boolean;
  /** Whether the user has specified the initial value of the registers. */
  readonly knowsInitial: boolean;
  readonly options: readonly string[];
}

/**
 * Hints that may change the verdict: flags for what the history does not specify, and remedies for a check that ran out
 * of time or memory.
 *
 * @internal
 */
export function adviseOn<S, I, O>(
  result: CheckResult<I, O>,
  history: History<I, O>,
  model: Model<S, I, O>,
  { knowsNil, knowsInitial, options }: AdviceOptions,
): string[] {
  if (result.reason === 'no-success')
    return [
      `No operation succeeded (${history.failed.length} failed), so the history says nothing about the system. Check the client's errors.`,
    ];
  if (result.verdict === 'unknown') return adviseOnLimits(result, model, options);
  if (result.verdict === 'valid' || !mayStartAnywhere(model)) return [];
  const invalid = result.partitions.filter(({ verdict }) => verdict === 'invalid');
  const partitions = invalid as unknown as readonly PartitionResult<CellInput, CellOutput>[];
  const advice: string[] = [];
  const isNilRead = ({ input, output }: Operation<CellInput, CellOutput>) =>
    input.f === 'read' && output === null;
  if (!knowsNil && OF_JEPSEN.has(history.format) && partitions.some((each) => blamed(each).some(isNilRead))) {
    advice.push(
      'A read of nil is taken to mean that the key was missing. To ignore such reads, as Knossos does, pass --nil unknown.',
    );
  }
  const found = knowsInitial ? undefined : partitions.map(findInitial).find((value) => value !== undefined);
  if (found !== undefined) {
    const value = typeValue(found);
    advice.push(`Registers are assumed to start empty. If they start at ${value}, pass --initial ${value}.`);
  }
  return advice;
}

/** The operations that cannot be ordered, or all operations if there is no explanation. */
function blamed<I, O>({ operations, explanation }: PartitionResult<I, O>): readonly Operation<I, O>[] {
  if (explanation === undefined) return operations;
  const ids = new Set(explanation.operations);
  return operations.filter(({ id }) => ids.has(id));
}

/** Finds a value that was read before any write had completed, which suggests that it is the initial value. */
function findInitial({ operations, ...rest }: PartitionResult<CellInput, CellOutput>) {
  const firstWrite = operations.reduce(
    (first, { input, return: end }) => (input.f === 'read' ? first : Math.min(first, end)),
    Infinity,
  );
  for (const { input, output, call } of blamed({ operations, ...rest })) {
    const isFound = typeof output === 'string' || typeof output === 'number';
    if (input.f === 'read' && isFound && call < firstWrite) return output;
  }
  return undefined;
}

function adviseOnLimits<S, I, O>(
  { reason, partitions, stats }: CheckResult<I, O>,
  model: Model<S, I, O>,
  options: readonly string[],
): string[] {
  if (reason !== 'time' && reason !== 'memory') return [];
  const open = partitions.filter(({ verdict }) => verdict === 'unknown');
  const limit = reason === 'time' ? '--time-limit' : '--memory-limit';
  const quick = QUICK[model.name];
  return [
    ...(options.includes(limit) ? [`The check may finish with more ${reason}: raise ${limit}.`] : []),
    ...(reason === 'time' && open.length > 1 && options.includes('--workers')
      ? [`${open.length} keys are undecided. To check them in parallel, pass --workers.`]
      : []),
    ...(stats.optional > 0
      ? [
          `Operations of unknown outcome (${stats.optional}) slow down the search. Longer client timeouts leave fewer of them.`,
        ]
      : []),
    ...(quick === undefined || open.every(({ method }) => method !== 'search')
      ? []
      : [`The check is much faster, and needs no search, if ${quick}.`]),
  ];
}
