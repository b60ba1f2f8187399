import { ArgumentError } from './errors.ts';
import type { Operation } from './operation.ts';
import type { Progress } from './result.ts';
import type { OptionNames } from './unknown-options.ts';

export interface CheckOptions<I = unknown, O = unknown> {
  /** The time limit in milliseconds. Partitions that have no verdict by then are `unknown`. Default: no limit. */
  readonly timeLimit?: number;
  /**
   * The memory limit in bytes for all partitions together, not counting the history and the result. Default: 512 MiB,
   * or 256 bytes per operation if that is more. The default is enough for every fast path.
   */
  readonly memoryLimit?: number;
  /** Ends the check when it is aborted: partitions without a verdict are `unknown`. */
  readonly signal?: AbortSignal;
  /** Called with the progress about ten times a second, and once at the end. */
  readonly onProgress?: (progress: Progress) => void;
  /** Whether the check stops once a partition is invalid and every partition has had a turn. Default: true. */
  readonly stopOnInvalid?: boolean;
  /** Whether to try the fast paths of the model before the search. Default: true. */
  readonly fastPaths?: boolean;
  /** Whether to explain invalid partitions. Default: true. */
  readonly explain?: boolean;
  /**
   * The time limit in milliseconds for all explanations together, in addition to `timeLimit`. Up to a tenth of this
   * time is spent making sure that a violation does not come from a `step` that changes its state. Default: 5,000.
   */
  readonly explainTimeLimit?: number;
  /** Operations that certainly did not happen. They do not affect the verdict, but explanations may mention them. */
  readonly failed?: readonly Operation<I, O>[];
  /** Returns the time in milliseconds, from any starting point. Default: `performance.now`. */
  readonly now?: () => number;
}

export const CHECK_OPTIONS: OptionNames<CheckOptions> = {
  timeLimit: true,
  memoryLimit: true,
  signal: true,
  onProgress: true,
  stopOnInvalid: true,
  fastPaths: true,
  explain: true,
  explainTimeLimit: true,
  failed: true,
  now: true,
};

export type Settings<I, O> = Required<Omit<CheckOptions<I, O>, 'signal' | 'onProgress'>> &
  Pick<CheckOptions<I, O>, 'signal' | 'onProgress'>;

const LEAST_MEMORY = 512 * 1024 * 1024;
const MEMORY_PER_OPERATION = 256;

/**
 * Validates the options and fills in the defaults.
 *
 * @param operations the number of operations in the history.
 * @throws {ArgumentError}
 */
export function settle<I, O>(options: CheckOptions<I, O>, operations: number): Settings<I, O> {
  const settings: Settings<I, O> = {
    timeLimit: options.timeLimit ?? Infinity,
    memoryLimit: options.memoryLimit ?? Math.max(LEAST_MEMORY, operations * MEMORY_PER_OPERATION),
    ...(options.signal === undefined ? {} : { signal: options.signal }),
    ...(options.onProgress === undefined ? {} : { onProgress: options.onProgress }),
    stopOnInvalid: options.stopOnInvalid ?? true,
    fastPaths: options.fastPaths ?? true,
    explain: options.explain ?? true,
    explainTimeLimit: options.explainTimeLimit ?? 5_000,
    failed: options.failed ?? [],
    now: options.now ?? (() => performance.now()),
  };
  for (const name of ['timeLimit', 'memoryLimit', 'explainTimeLimit'] as const) {
    if (!(settings[name] >= 0))
      throw new ArgumentError(`expected ${name} to be 0 or more, found ${settings[name]}`);
  }
  return settings;
}

/** @throws {ArgumentError} */
export function validateOperations(operations: readonly Operation<unknown, unknown>[]): void {
  let last = -Infinity;
  let increasing = true;
  for (const { id, call, return: end } of operations) {
    if (!Number.isInteger(id)) throw new ArgumentError(`expected unique integers as ids, found ${id}`);
    increasing &&= id > last;
    last = id;
    if (!Number.isFinite(call) || !(call <= end)) {
      throw new ArgumentError(`expected operation ${id} to return after its call at ${call}, found ${end}`);
    }
  }
  if (!increasing) refuseRepeatedIds(operations);
}

function refuseRepeatedIds(operations: readonly Operation<unknown, unknown>[]): void {
  const ids = Float64Array.from(operations, ({ id }) => id).sort();
  const repeated = ids.find((id, i) => id === ids[i - 1]);
  if (repeated !== undefined)
    throw new ArgumentError(`expected unique integers as ids, found ${repeated} twice`);
}
