import type { Step, TransactionModel } from '@seaworthy/porcupine';

import type { Random } from '../../util/random.ts';

export interface TransactionShape {
  /**
   * How many keys are in use at a time. Default: the run's option `keys`. Without that option, the run cycles through
   * phases with 10, 4 and 60 keys.
   */
  readonly keys?: number;
  /**
   * A key is retired after this many writes, so that lists stay short. Default 32, except in the default phase with 4
   * keys, where it is 3.
   */
  readonly writesPerKey?: number;
  /** A transaction has from one to this many steps. Default 4. */
  readonly maxSteps?: number;
}

/** A period in which the transactions use one set of keys. */
interface Phase {
  readonly transactions: number;
  readonly keys: number;
  readonly writesPerKey: number;
}

/**
 * The phases that follow the usual phase. With few keys that are soon replaced, transactions conflict on rows that do
 * not exist yet. With many keys, transactions seldom abort, and they return to keys that were written long ago.
 */
const OTHER_PHASES: readonly Phase[] = [
  { transactions: 150, keys: 4, writesPerKey: 3 },
  { transactions: 50, keys: 60, writesPerKey: 32 },
];
const USUAL_TRANSACTIONS = 200;

interface Slot {
  key: number;
  writes: number;
}

/**
 * The probability that a write goes to a key that the transaction has read. Such writes are needed for a lost update,
 * and they reveal the order of a register's versions.
 */
const REWRITE_CHANCE = 1 / 3;

/**
 * Generates transactions that contend for a few keys. Keys are numbered from 0. The values that are written to each key
 * are numbered from 1.
 */
export class TransactionGenerator {
  readonly #write: 'append' | 'w';
  readonly #maxSteps: number;
  readonly #phases: readonly (Phase & { readonly slots: Slot[] })[];
  #keys = 0;
  #phase = 0;
  #left: number = USUAL_TRANSACTIONS;

  /**
   * `varies`: whether the generator cycles through phases with other numbers of keys and writes. It does so only if
   * `shape` sets neither number.
   */
  constructor(model: TransactionModel, shape: TransactionShape = {}, varies = false) {
    const { keys = 10, writesPerKey = 32, maxSteps = 4 } = shape;
    this.#write = model === 'list-append' ? 'append' : 'w';
    this.#maxSteps = maxSteps;
    const others = varies && (shape.keys ?? shape.writesPerKey) === undefined ? OTHER_PHASES : [];
    this.#phases = [{ transactions: USUAL_TRANSACTIONS, keys, writesPerKey }, ...others].map((phase) => ({
      ...phase,
      slots: [],
    }));
  }

  next(random: Random): Step[] {
    const { slots, writesPerKey } = this.#nextPhase();
    // Of ten slots, the first is chosen for a third of the steps and the last for a twentieth.
    const choose = (): Slot => slots[Math.floor(random.fraction() ** 2 * slots.length)] as Slot;
    const read: Slot[] = [];
    return Array.from({ length: 1 + random.below(this.#maxSteps) }, (): Step => {
      if (random.chance(0.5)) {
        const slot = choose();
        read.push(slot);
        return ['r', slot.key, null];
      }
      const slot = read.length > 0 && random.chance(REWRITE_CHANCE) ? random.pick(read) : choose();
      const step = [this.#write, slot.key, ++slot.writes] as const;
      if (slot.writes >= writesPerKey) Object.assign(slot, { key: this.#keys++, writes: 0 });
      return step;
    });
  }

  /** The phase of the next transaction. */
  #nextPhase(): Phase & { readonly slots: Slot[] } {
    if (this.#left === 0) this.#phase = (this.#phase + 1) % this.#phases.length;
    const phase = this.#phases[this.#phase] as Phase & { readonly slots: Slot[] };
    this.#left = (this.#left || phase.transactions) - 1;
    while (phase.slots.length < phase.keys) phase.slots.push({ key: this.#keys++, writes: 0 });
    return phase;
  }
}
