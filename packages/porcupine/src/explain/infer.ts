import { ILLEGAL } from '../model.ts';
import type { Model } from '../model.ts';
import { isOptional } from '../operation.ts';
import type { Operation } from '../operation.ts';
import type { CheckResult } from '../result.ts';
import { problemOf } from '../search/problem.ts';
import { decide } from './decide.ts';
import { force, forceable } from './force.ts';
import { findOrder } from './order.ts';
import type { Ordered } from './order.ts';
import { relax } from './relax.ts';
import { tryOrder, tryProblem } from './trial.ts';
import type { Trialled, TrialLimits } from './trial.ts';
import { refuseUnknownOptions } from '../unknown-options.ts';

/**
 * What the results of the other operations reveal about an operation of unknown outcome:
 * - `applied`: it takes effect in every legal order.
 * - `not-applied`: in no legal order does it take effect before the last completed operation of its partition was
 * called. If it took effect after that, no operation could have seen it.
 * - `undetermined`: both are possible, or there was no time to find out.
 */
export type Inference = 'applied' | 'not-applied' | 'undetermined';

export interface InferOptions {
  /** The time limit for all operations together, in milliseconds. Default: 2,000. */
  readonly timeLimit?: number;
  /** The memory limit of one search, in bytes. Default: 512 MiB. */
  readonly memoryLimit?: number;
  /** Returns the time in milliseconds, from any starting point. Default: `performance.now`. */
  readonly now?: () => number;
}

/** The step budget of one search. It consists of a fixed number of steps, plus further steps for each operation. */
const STEPS = 20_000;
const STEPS_PER_OPERATION = 20;
/** The maximum number of operations that are examined to see whether they observed the effect of a given operation. */
const WITNESSES = 16;

/**
 * Infers whether each operation of unknown outcome took effect, and returns the inferences by id. In an invalid
 * partition, only operations that were called in the longest linearizable prefix can be decided. Read-only operations
 * are left out.
 */
export function inferOutcomes<S, I, O>(
  { partitions }: CheckResult<I, O>,
  model: Model<S, I, O>,
  options: InferOptions = {},
): ReadonlyMap<number, Inference> {
  refuseUnknownOptions('inferOutcomes', options, { timeLimit: true, memoryLimit: true, now: true });
  const now = options.now ?? (() => performance.now());
  const limits: TrialLimits = {
    now,
    deadline: now() + (options.timeLimit ?? 2_000),
    memoryLimit: options.memoryLimit ?? 512 * 1024 * 1024,
  };
  const inferences = new Map<number, Inference>();
  for (const partition of partitions) {
    const asked = partition.operations.filter(
      (operation) => isOptional(operation) && mayAct(model, operation),
    );
    if (asked.length === 0) continue;
    for (const { id } of asked) inferences.set(id, 'undetermined');
    const ordered = findOrder(model, partition, limits);
    if (ordered !== undefined) new Inquiry(model, ordered, limits).conclude(inferences);
  }
  return inferences;
}

function mayAct<S, I, O>(model: Model<S, I, O>, { input }: Operation<I, O>): boolean {
  return model.hints?.readOnly?.(input, undefined) !== true;
}

/**
 * Searches for legal orders with and without each operation in question. Every order that is found gives evidence about
 * all of those operations at once.
 */
class Inquiry<S, I, O> {
  readonly #model: Model<S, I, O>;
  readonly #operations: readonly Operation<I, O>[];
  readonly #limits: TrialLimits;
  readonly #steps: number;
  /** The point at which the last completed operation was called. */
  readonly #lastCall: number;
  /** A point after every call and return. */
  readonly #end: number;
  /** A point just before `#lastCall`, and after every earlier event. */
  readonly #justBefore: number;
  readonly #mayBeAbsent = new Set<number>();
  readonly #mayBePresent = new Set<number>();
  readonly #needed = new Set<number>();

  constructor(model: Model<S, I, O>, { operations, order }: Ordered<I, O>, limits: TrialLimits) {
    this.#model = model;
    this.#operations = operations;
    this.#limits = limits;
    this.#steps = STEPS + STEPS_PER_OPERATION * operations.length;
    this.#lastCall = latest(
      operations.map((operation) => (isOptional(operation) ? -Infinity : operation.call)),
    );
    const points = operations.flatMap((operation) => [operation.call, operation.return]);
    this.#end = latest(points.filter((point) => point !== Infinity)) + 1;
    this.#justBefore = (latest(points.filter((point) => point < this.#lastCall)) + this.#lastCall) / 2;
    this.#learn(order);
  }

  /** Updates `inferences` for each of its operations whose outcome can be inferred. */
  conclude(inferences: Map<number, Inference>): void {
    const asked = this.#operations.filter(({ id }) => inferences.has(id));
    this.#findSeen(asked);
    this.#findNeeded(asked.map(({ id }) => id).filter((id) => !this.#needed.has(id)));
    for (const operation of asked) {
      if (this.#needed.has(operation.id)) inferences.set(operation.id, 'applied');
      else if (this.#isImpossible(operation)) inferences.set(operation.id, 'not-applied');
    }
  }

  /**
   * Marks an operation as needed if another operation must have seen its effect. This is repeated until nothing
   * changes, because a needed operation may itself have depended on another operation.
   */
  #findSeen(asked: readonly Operation<I, O>[]): void {
    const model = forceable(this.#model);
    if (model.hints?.landsOn === undefined || model.hints.abstraction === undefined) return;
    let open = asked.filter(({ id }) => !this.#mayBeAbsent.has(id));
    for (let found = true; found;) {
      const operations = this.#operations.map((operation) =>
        this.#needed.has(operation.id) ? force(operation, this.#end) : operation,
      );
      const seen = open.filter((operation) =>
        isSeen(model, operations, operation, this.#steps, this.#limits),
      );
      for (const { id } of seen) this.#needed.add(id);
      open = open.filter(({ id }) => !this.#needed.has(id));
      found = seen.length > 0 && open.length > 0;
    }
  }

  /** Finds the needed operations by leaving out whole groups, and halving each group that cannot be left out. */
  #findNeeded(ids: readonly number[]): void {
    const groups = [ids];
    for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
      // Stop at the deadline. Every later trial would be undecided, so each group would be halved down to single
      // operations in vain.
      if (isOver(this.#limits)) return;
      const open = group.filter((id) => !this.#mayBeAbsent.has(id));
      if (open.length === 0) continue;
      const verdict = this.#tryWithout(new Set(open));
      if (verdict === 'valid') continue;
      if (open.length > 1) groups.push(open.slice(open.length >> 1), open.slice(0, open.length >> 1));
      else if (verdict === 'invalid') this.#needed.add(open[0]!);
    }
  }

  #tryWithout(ids: ReadonlySet<number>): Trialled['verdict'] {
    const rest = this.#operations.filter(({ id }) => !ids.has(id));
    const { verdict, order } = decide(this.#model, rest, this.#steps, this.#limits);
    if (verdict !== 'valid') return verdict;
    for (const id of ids) this.#mayBeAbsent.add(id);
    this.#learn(order);
    return verdict;
  }

  /** Whether the operation provably did not take effect before `#lastCall`. */
  #isImpossible(operation: Operation<I, O>): boolean {
    if (this.#mayBePresent.has(operation.id) || operation.call >= this.#lastCall) return false;
    if (isOver(this.#limits)) return false;
    const forced = force(operation, this.#justBefore);
    const operations = this.#operations.map((other) => (other === operation ? forced : other));
    const { verdict, order } = tryOrder(
      problemOf(forceable(this.#model), operations),
      this.#steps,
      this.#limits,
    );
    if (verdict === 'valid') this.#learn(order);
    return verdict === 'invalid';
  }

  /** Replays an order, and notes which optional operations take effect in it, and which do not. */
  #learn(order: readonly number[]): void {
    const byId = new Map(this.#operations.map((operation) => [operation.id, operation]));
    const isSame = this.#model.equal?.bind(this.#model) ?? Object.is;
    const effective = new Set<number>();
    let state = this.#model.init();
    let reached = -Infinity;
    for (const id of order) {
      const operation = byId.get(id)!;
      const after = this.#model.step(state, operation.input, operation.output);
      if (after === ILLEGAL) throw new Error('an order that was found must be legal');
      reached = Math.max(reached, operation.call);
      if (isOptional(operation) && !isSame(state, after)) {
        effective.add(id);
        if (reached < this.#lastCall) this.#mayBePresent.add(id);
      }
      state = after;
    }
    for (const operation of this.#operations) {
      if (isOptional(operation) && !effective.has(operation.id)) this.#mayBeAbsent.add(operation.id);
    }
  }
}

function isOver({ now, deadline }: TrialLimits): boolean {
  return now() >= deadline;
}

function latest(points: readonly number[]): number {
  return points.reduce((last, point) => Math.max(last, point), -Infinity);
}

/**
 * Whether some other operation saw a state that only this operation can have produced. Each trial removes this
 * operation, and requires one possible witness to keep its result. Operations that extend the state, such as appends,
 * are not used as witnesses, because a trial cannot always distinguish their effect from no change.
 */
function isSeen<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  { id, input, call }: Operation<I, unknown>,
  steps: number,
  limits: TrialLimits,
): boolean {
  const landing = model.hints?.landsOn?.(input, undefined);
  if (landing === undefined || isOver(limits)) return false;
  const rest = operations.filter((other) => other.id !== id);
  const isWitness = (other: Operation<I, O>): boolean => {
    if (isOptional(other) || other.return < call) return false;
    const looks = model.hints?.readOnly?.(other.input, other.output) === true;
    if (!looks && model.hints?.landsOn?.(other.input, other.output) === undefined) return false;
    return model.step(landing, other.input, other.output) !== ILLEGAL;
  };
  const witnesses = rest.filter(isWitness).slice(0, WITNESSES);
  return witnesses.some((witness) => {
    // Check the deadline first, because building the problem takes time too.
    if (isOver(limits)) return false;
    const problem = relax(model, rest, new Set([witness.id]), 'own-time');
    return tryProblem(problem, steps, limits) === 'invalid';
  });
}
