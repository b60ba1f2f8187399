import type { Step, TransactionModel } from '@seaworthy/porcupine';

import type { Random } from '../../util/random.ts';

export interface TransactionShape {
  /** How many keys are in use at a time. Default: the run's option `keys`, or 10. */
  readonly keys?: number;
  /** A key is retired after this many writes, so that lists stay short. Default 32. */
  readonly writesPerKey?: number;
  /** A transaction has from one to this many steps. Default 4. */
  readonly maxSteps?: number;
}

interface Slot {
  key: number;
  writes: number;
}

/** A write after a read of its key is what a lost update needs, and what orders the versions of a register. */
const REWRITE_CHANCE = 1 / 3;

/** Transactions that contend for a few keys. Keys count from 0, and the values that are written to each from 1. */
export class TransactionGenerator {
  readonly #write: 'append' | 'w';
  readonly #writesPerKey: number;
  readonly #maxSteps: number;
  readonly #slots: Slot[];
  #keys: number;

  constructor(
    model: TransactionModel,
    { keys = 10, writesPerKey = 32, maxSteps = 4 }: TransactionShape = {},
  ) {
    this.#write = model === 'list-append' ? 'append' : 'w';
    this.#writesPerKey = writesPerKey;
    this.#maxSteps = maxSteps;
    this.#slots = Array.from({ length: keys }, (_, key) => ({ key, writes: 0 }));
    this.#keys = keys;
  }

  next(random: Random): Step[] {
    const read: Slot[] = [];
    return Array.from({ length: 1 + random.below(this.#maxSteps) }, (): Step => {
      if (random.chance(0.5)) {
        const slot = this.#choose(random);
        read.push(slot);
        return ['r', slot.key, null];
      }
      const slot =
        read.length > 0 && random.chance(REWRITE_CHANCE) ? random.pick(read) : this.#choose(random);
      const step = [this.#write, slot.key, ++slot.writes] as const;
      if (slot.writes >= this.#writesPerKey) Object.assign(slot, { key: this.#keys++, writes: 0 });
      return step;
    });
  }

  /** Of ten slots, the first is chosen for a third of the steps and the last for a twentieth. */
  #choose(random: Random): Slot {
    return this.#slots[Math.floor(random.fraction() ** 2 * this.#slots.length)] as Slot;
  }
}
