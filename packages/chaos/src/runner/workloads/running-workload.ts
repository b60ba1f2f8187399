import { performance } from 'node:perf_hooks';

import { ChaosError, messageOf } from '../../errors.ts';
import {
  isWait,
  startGenerator,
  type GeneratorContext,
  type GeneratorSetting,
  type OperationSource,
  type Wait,
} from '../generators/generator.ts';
import { ProcessRandoms } from '../generators/process-randoms.ts';
import type { CompletedOperation } from '../history/completed-operation.ts';
import type { Operation } from '../history/operation.ts';
import { toJson } from '../history/to-json.ts';
import { startFinal, type FinalSource } from './start-final.ts';
import type { ClientActivity } from './workload.ts';

/**
 * Longer waits are capped, because timers cannot wait much longer than 24 days. The generator is simply asked again
 * afterwards.
 */
const MAX_WAIT_MS = 3_600_000;

/**
 * The generators of a workload in one run. If one generator fails, `onMisuse` gets a `bad_test` error and all
 * generators end.
 */
export class RunningWorkload {
  readonly #workload: ClientActivity;
  readonly #setting: GeneratorSetting;
  readonly #onMisuse: (error: ChaosError) => void;
  readonly #randoms: ProcessRandoms;
  readonly #previous = new Map<number, CompletedOperation>();
  #main: Required<OperationSource> | undefined;
  #final: FinalSource | undefined;
  #drain: Required<OperationSource> | undefined;
  #startedAt: number | undefined;
  #isFinalAbandoned = false;
  #lastUnique = 0;
  #faults: GeneratorContext['faults'];

  constructor(workload: ClientActivity, setting: GeneratorSetting, onMisuse: (error: ChaosError) => void) {
    this.#workload = workload;
    this.#setting = setting;
    this.#onMisuse = onMisuse;
    this.#randoms = new ProcessRandoms(setting.seed);
  }

  /** Milliseconds since the first operation. */
  get timeMs(): number {
    this.#startedAt ??= performance.now();
    return performance.now() - this.#startedAt;
  }

  start(): void {
    const { generator, final = [], drain = [] } = this.#workload;
    this.#guard(() => {
      this.#main = startGenerator(generator, this.#setting);
      this.#final = startFinal(final, this.#setting);
      this.#drain = startGenerator(drain, this.#setting);
    });
  }

  initial(): readonly Operation[] {
    return this.#guard(() => [this.#workload.initial ?? []].flat().map(recordable)) ?? [];
  }

  next(process: number): Operation | Wait | null {
    return this.#ask(this.#main, process);
  }

  nextFinal(process: number): Operation | Wait | null {
    return this.#isFinalAbandoned ? null : this.#ask(this.#final, process);
  }

  /** The list of final operations. It is empty if they come from a generator. */
  listedFinals(): readonly Operation[] {
    return this.#guard(() => this.#final?.list()?.map(recordable)) ?? [];
  }

  nextOfDrain(process: number): Operation | Wait | null {
    return this.#ask(this.#drain, process);
  }

  abandonFinal(): void {
    this.#isFinalAbandoned = true;
  }

  /** Makes these operations the final ones, to be performed from the first. */
  restartFinal(list: readonly Operation[]): void {
    this.#final = startFinal(list, this.#setting);
    this.#isFinalAbandoned = false;
  }

  endlessFinal(): ChaosError {
    const { name } = this.#workload;
    return new ChaosError(
      'bad_test',
      `the final operations of ${name} do not end; give their generator a limit`,
    );
  }

  observe(operation: CompletedOperation): void {
    this.#previous.set(operation.process, operation);
    this.#guard(() => {
      this.#main?.observe(operation);
      this.#final?.observe(operation);
    });
  }

  /** The final operations may depend on what a comparison of the nodes has read. */
  observeComparison(operation: CompletedOperation): void {
    this.#guard(() => this.#final?.observe(operation));
  }

  /** Tells the generators of the faults so far. */
  observeFaults(faults: GeneratorContext['faults']): void {
    this.#faults = faults;
  }

  #ask(source: OperationSource | undefined, process: number): Operation | Wait | null {
    return this.#guard(() => {
      const next = source?.next({
        process,
        random: this.#randoms.of(process),
        unique: () => ++this.#lastUnique,
        timeMs: this.timeMs,
        previous: this.#previous.get(process),
        faults: this.#faults,
      });
      if (next === undefined || next === null) return null;
      if (isWait(next)) return { waitMs: Math.min(Math.max(next.waitMs, 0), MAX_WAIT_MS) };
      return this.#workload.completeRequest === undefined ? recordable(next) : next;
    });
  }

  #guard<Result>(act: () => Result): Result | null {
    try {
      return act();
    } catch (cause) {
      this.#main = this.#final = this.#drain = undefined;
      const message = `the generator of ${this.#workload.name} failed: ${messageOf(cause)}`;
      this.#onMisuse(new ChaosError('bad_test', message, { cause }));
      return null;
    }
  }
}

/** Refuses any other field, because the history would not record it and the checker would never see it. */
function recordable({ f, key, value, ...others }: Operation): Operation {
  const [other] = Object.keys(others);
  if (other !== undefined)
    throw new TypeError(
      `an operation has only f, key and value; move the field ${other} of ${f} into its value`,
    );
  return {
    f,
    ...(key === undefined ? {} : { key }),
    ...(value === undefined ? {} : { value: toJson(value) }),
  };
}
