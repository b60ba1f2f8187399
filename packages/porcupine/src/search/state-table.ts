import type { Model } from '../model.ts';
import { MemoryExhausted } from '../memory-exhausted.ts';
import { stateBytes } from '../state-bytes.ts';
import type { MemoryBudget } from './memory.ts';

/** Well below the 16.7 million entries at which V8's `Map` throws. */
const MOST_STATES = 8_000_000;
/** The bytes that a state takes in addition to its contents: its slots in this table, and the object itself. */
const STATE_BYTES = 128;
/** The bytes per state that the table allocates in one go when it doubles in size. */
const DOUBLING_BYTES = 64;

/** Assigns a number to each state, so that the search works with small integers and compares each state only once. */
export class StateTable<S> {
  readonly #model: Pick<Model<S, never, never>, 'equal' | 'hash'>;
  readonly #budget: MemoryBudget;
  readonly #states: S[] = [];
  /**
   * For primitive states, maps each state to its number. If the model has an `equal`, maps each hash to the newest
   * state with that hash, and `#older` links to the older states.
   */
  readonly #ids = new Map<unknown, number>();
  readonly #older: number[] = [];
  #bytes = 0;

  constructor(model: Pick<Model<S, never, never>, 'equal' | 'hash'>, budget: MemoryBudget) {
    this.#model = model;
    this.#budget = budget;
  }

  get(id: number): S {
    return this.#states[id]!;
  }

  /**
   * @param before the state from which this state was derived. The two may share memory.
   * @throws {MemoryExhausted}
   */
  intern(state: S, before?: S): number {
    const { equal, hash } = this.#model;
    if (equal === undefined) return this.#ids.get(state) ?? this.#add(state, state, before);
    const bucket = hash === undefined ? 0 : hash.call(this.#model, state);
    let id = this.#ids.get(bucket) ?? -1;
    for (; id >= 0; id = this.#older[id]!) {
      if (equal.call(this.#model, this.#states[id]!, state)) return id;
    }
    return this.#add(bucket, state, before);
  }

  release(): void {
    this.#budget.give(this.#bytes);
    this.#bytes = 0;
    this.#ids.clear();
    this.#states.length = 0;
    this.#older.length = 0;
  }

  #add(bucket: unknown, state: S, before: S | undefined): number {
    const id = this.#states.length;
    if (id >= MOST_STATES || this.#budget.heap.poll(id * DOUBLING_BYTES)) throw new MemoryExhausted();
    const bytes = STATE_BYTES + stateBytes(state, before);
    this.#budget.take(bytes);
    this.#bytes += bytes;
    this.#older.push(this.#ids.get(bucket) ?? -1);
    this.#ids.set(bucket, id);
    this.#states.push(state);
    return id;
  }
}
