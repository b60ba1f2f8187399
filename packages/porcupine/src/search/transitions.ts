import { ModelError } from '../errors.ts';
import { ILLEGAL, stepModel } from '../model.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { MemoryExhausted } from '../memory-exhausted.ts';
import type { MemoryBudget } from './memory.ts';
import type { Problem } from './problem.ts';
import { StateTable } from './state-table.ts';

/**
 * What {@link Transitions.step} returns for an illegal step. It cannot be a state, because states are numbered from 0.
 */
export const NOWHERE = -1;

const MIN_RECENT = 1 << 5;
const MAX_RECENT = 1 << 15;

/**
 * Presents the model as a graph over numbered states. The operations are numbered too: first the completed operations,
 * and then the optional operations.
 */
export class Transitions<S, I, O> {
  readonly initial: number;
  readonly #problem: Problem<S, I, O>;
  readonly #operations: readonly Operation<I, O>[];
  readonly #states: StateTable<S>;
  readonly #budget: MemoryBudget;
  /**
   * A cache of recent steps, as triples (state, operation, result), in which a newer entry replaces an older one. A
   * step may be expensive (an append builds a string), and the search repeats the same steps many times.
   */
  readonly #recent: Int32Array<ArrayBuffer>;
  readonly #mask: number;
  readonly #leaps = new Map<number, readonly number[]>();
  #leapBytes = 0;

  constructor(problem: Problem<S, I, O>, budget: MemoryBudget) {
    this.#problem = problem;
    this.#operations = [...problem.completed, ...problem.optional];
    this.#states = new StateTable(problem.model, budget);
    this.#budget = budget;
    let size = MIN_RECENT;
    while (size < MAX_RECENT && size < this.#operations.length * 4) size *= 2;
    this.#recent = budget.allocate(size * 3).fill(NOWHERE);
    this.#mask = size - 1;
    this.initial = this.#number(begin(problem.model));
  }

  /** The state after the operation, or {@link NOWHERE}. */
  step(state: number, operation: number): number {
    const at = ((Math.imul(state, 0x9e3779b1) + Math.imul(operation, 0x85ebca6b)) >>> 7) & this.#mask;
    const recent = this.#recent;
    if (recent[at * 3] === state && recent[at * 3 + 1] === operation) return recent[at * 3 + 2]!;
    const before = this.#states.get(state);
    const after = stepModel(this.#problem.model, before, this.#operations[operation]!);
    const answer = after === ILLEGAL ? NOWHERE : this.#number(after, before);
    recent[at * 3] = state;
    recent[at * 3 + 1] = operation;
    recent[at * 3 + 2] = answer;
    return answer;
  }

  /**
   * Whether a read-only operation is legal. Such an operation produces no new state, so no state has to be numbered.
   */
  allows(state: number, operation: number): boolean {
    return stepModel(this.#problem.model, this.#states.get(state), this.#operations[operation]!) !== ILLEGAL;
  }

  /** The states that the problem's leaps can reach between these times. */
  leaps(state: number, earliest: number, latest: number): readonly number[] {
    if (this.#problem.leaps?.timed !== false) return this.#findLeaps(state, earliest, latest);
    let known = this.#leaps.get(state);
    if (known === undefined) {
      known = this.#findLeaps(state, earliest, latest);
      this.#leaps.set(state, known);
      this.#budget.take(known.length * 8);
      this.#leapBytes += known.length * 8;
    }
    return known;
  }

  state(id: number): S {
    return this.#states.get(id);
  }

  release(): void {
    this.#leaps.clear();
    this.#budget.give(this.#leapBytes);
    this.#budget.free(this.#recent);
    this.#states.release();
  }

  #findLeaps(state: number, earliest: number, latest: number): number[] {
    const found = new Set<number>();
    for (const to of this.#problem.leaps?.from(this.#states.get(state), earliest, latest) ?? []) {
      found.add(this.#number(to));
    }
    found.delete(state);
    return [...found];
  }

  #number(state: S, before?: S): number {
    const { collapse } = this.#problem;
    try {
      return this.#states.intern(collapse === undefined ? state : collapse(state), before);
    } catch (error) {
      if (error instanceof MemoryExhausted || error instanceof ModelError) throw error;
      throw new ModelError(this.#problem.model.name, 'equal or hash', error);
    }
  }
}

function begin<S, I, O>(model: Model<S, I, O>): S {
  try {
    return model.init();
  } catch (cause) {
    throw cause instanceof ModelError ? cause : new ModelError(model.name, 'init', cause);
  }
}
