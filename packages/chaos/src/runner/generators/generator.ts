// Generators decide what the clients do. A test may write a generator as an operation, a list, a function or an object
// with `start`. `startGenerator` turns each form into an `OperationSource`, which is all that the runner calls. A
// process asks the source for its next operation, and the source is told about every completed operation.
import { ChaosError } from '../../errors.ts';
import type { CompletedOperation } from '../history/completed-operation.ts';
import type { Operation } from '../history/operation.ts';
import type { RunnerStalls } from '../history/runner-stalls.ts';
import type { Random } from '../../util/random.ts';
import { showValue } from '../../util/show-value.ts';

/** What a generator knows when a client process asks for its next operation. */
export interface GeneratorContext {
  readonly process: number;
  /** Determined by the seed of the run; each process has its own. */
  readonly random: Random;
  /** Returns 1, 2, 3, …: each number once in a run. */
  readonly unique: () => number;
  /** Milliseconds on a monotonic clock, since the first operation. */
  readonly timeMs: number;
  /** The last operation of this process, with its outcome. */
  readonly previous: CompletedOperation | undefined;
  /** Missing outside a run. */
  readonly faults?:
    | {
        /** How many faults have begun so far, how many of them have ended, and how many of those were kills. */
        readonly begun: number;
        readonly ended: number;
        readonly kills: number;
        /** Whether another fault is being injected right now. That fault may already be in force. */
        readonly isInjecting: boolean;
        /** @internal Whether a fault in force may strike again at any moment, as a sequence does. */
        readonly hasSteps?: boolean;
        /** @internal The node that was last seen to be elected. */
        readonly leader?: string;
      }
    | undefined;
}

/** What a generator knows at its start. */
export interface GeneratorSetting {
  /** @internal The periods in which the runner has been stalled so far. */
  readonly stalls?: RunnerStalls | undefined;
  readonly seed: number;
  /** The client processes that it serves. */
  readonly processes: readonly number[];
  /** The run's option `keys`: how many keys to use at a time. */
  readonly keys?: number | undefined;
}

/** No operation yet: the process asks again after this time. */
export interface Wait {
  readonly waitMs: number;
}

/** The state of a generator in one run. */
export interface OperationSource {
  /** Null ends the generator for this process. */
  next(context: GeneratorContext): Operation | Wait | null;
  /** Receives every completed operation of the workload, also those of other generators. */
  observe?(operation: CompletedOperation): void;
}

/** A generator with state. Each run starts it afresh, so that a workload can be run many times. */
export interface StatefulGenerator {
  start(setting: GeneratorSetting): OperationSource;
}

/**
 * The forms of a generator. A single operation is repeated forever. A list yields each of its operations once. A
 * function is called whenever an operation is needed.
 */
export type OperationGenerator =
  | Operation
  | readonly Operation[]
  | ((context: GeneratorContext) => Operation | Wait | null)
  | StatefulGenerator;

export function isWait(next: Operation | Wait): next is Wait {
  return 'waitMs' in next;
}

export function isOperation(value: unknown): value is Operation {
  const { f, key } = (value ?? {}) as Record<string, unknown>;
  return typeof f === 'string' && f !== '' && (key === undefined || typeof key === 'string');
}

export function isGenerator(value: unknown): value is OperationGenerator {
  if (Array.isArray(value)) return value.every(isOperation);
  return typeof value === 'function' || isStateful(value) || isOperation(value);
}

export function isStateful(value: unknown): value is StatefulGenerator {
  return typeof (value as Partial<StatefulGenerator> | null | undefined)?.start === 'function';
}

export const EXPECTED_GENERATOR =
  "an operation such as { f: 'read' }, a list of operations, a function that returns one, or a result of gen";

/** Starts any form of generator. The source validates what the test's functions return. */
export function startGenerator(
  generator: OperationGenerator,
  setting: GeneratorSetting,
): Required<OperationSource> {
  const source = sourceOf(generator, setting);
  return {
    next: (context) => checkNext(source.next(context)),
    observe: (operation) => source.observe?.(operation),
  };
}

function sourceOf(generator: OperationGenerator, setting: GeneratorSetting): OperationSource {
  if (!isGenerator(generator))
    throw new ChaosError('bad_test', `expected ${EXPECTED_GENERATOR}, found ${showValue(generator)}`);
  if (typeof generator === 'function') return { next: generator };
  if (isStateful(generator)) return generator.start(setting);
  if (isOperation(generator)) return { next: () => generator };
  let position = 0;
  return { next: () => generator[position++] ?? null };
}

/** Undefined is refused, so that a forgotten `return` is not mistaken for the end of the generator. */
function checkNext(next: unknown): Operation | Wait | null {
  if (next === null || isOperation(next)) return next;
  if (Number.isFinite((next as Partial<Wait> | undefined)?.waitMs)) return next as Wait;
  throw new ChaosError(
    'bad_test',
    `expected an operation { f: string, key?: string, value? } or null, found ${showValue(next)}`,
  );
}
