import type { Random } from '../../util/random.ts';

export interface KeyPoolOptions {
  readonly prefix: string;
  readonly keys: number;
  readonly operationsPerKey: number;
  /** A key is also retired after this many calls of {@link KeyPool.noteIndeterminate}. Default: no limit. */
  readonly indeterminatePerKey?: number | undefined;
  /** The chance that an operation gets the same key as the previous one, so that the two may race. Default 0. */
  readonly repeatChance?: number | undefined;
  /** The text between the slot number and the generation number in a key. Default: a dot. */
  readonly separator?: string;
}

interface Slot {
  generation: number;
  used: number;
  indeterminate: number;
}

/**
 * The keys in use. Each key is replaced by a new generation after a number of operations, like Jepsen's independent
 * keys. Keys are checked separately, and the cost of checking one grows much faster than the length of its history.
 */
export class KeyPool {
  readonly #options: KeyPoolOptions;
  readonly #slots: Slot[];
  #last = 0;

  constructor(options: KeyPoolOptions) {
    this.#options = options;
    // The first generations end one after another, so that not all keys are fresh at the same time.
    this.#slots = Array.from({ length: options.keys }, (_, slot) => ({
      generation: 0,
      indeterminate: 0,
      used: Math.floor((options.operationsPerKey * slot) / options.keys / 2),
    }));
  }

  /** A key for one more operation. */
  take(random: Random): string {
    const { repeatChance } = this.#options;
    const repeats = repeatChance !== undefined && random.chance(repeatChance);
    const at = (this.#last = repeats ? this.#last : random.below(this.#slots.length));
    const slot = this.#slots[at] as Slot;
    if (slot.used >= this.#options.operationsPerKey) {
      slot.generation++;
      slot.used = slot.indeterminate = 0;
    }
    slot.used++;
    return this.#name(at, slot.generation);
  }

  /** Whether the key is in use, or has only just been used up. */
  has(key: string): boolean {
    return this.#slotOf(key) !== undefined;
  }

  /** Undoes a `take` that led to no operation. */
  giveBack(key: string): void {
    const slot = this.#slotOf(key);
    if (slot !== undefined) slot.used--;
  }

  /** The key is not taken again. */
  retire(key: string): void {
    const slot = this.#slotOf(key);
    if (slot !== undefined) slot.used = Infinity;
  }

  /** Counts a write of unknown outcome. */
  noteIndeterminate(key: string): void {
    const { indeterminatePerKey = Infinity } = this.#options;
    const slot = this.#slotOf(key);
    if (slot !== undefined && ++slot.indeterminate >= indeterminatePerKey) slot.used = Infinity;
  }

  /** Every key of every generation so far. */
  all(): string[] {
    return this.#slots.flatMap(({ generation }, at) =>
      Array.from({ length: generation + 1 }, (_, past) => this.#name(at, past)),
    );
  }

  #slotOf(key: string): Slot | undefined {
    return this.#slots.find(({ generation }, at) => this.#name(at, generation) === key);
  }

  #name(slot: number, generation: number): string {
    const { prefix, separator = '.' } = this.#options;
    return `${prefix}${slot}${separator}${generation}`;
  }
}
