import type { Step, TransactionModel } from '@seaworthy/porcupine';

import type { Random } from '../../util/random.ts';

export interface TransactionShape {
  /** How many keys are in use at a time. Default: the run's option `keys`, or 10, 4 and 60 in turn. */
  readonly keys?: number;
  /** A key is retired after this many writes, so that lists stay short. Default 32, and 3 while there are 4 keys by default. */
  readonly writesPerKey?: number;
  /** A transaction has from one to this many steps. Default 4. */
  readonly maxSteps?: number;
}

/** The keys that the transactions use for a while. */
interface Phase {
  readonly transactions: number;
  readonly keys: number;
  readonly writesPerKey: number;
}

/**
 * The phases after the usual one. Transactions on few keys that are replaced soon conflict on rows that do not exist yet. Those on
 * many keys seldom abort, and come back to keys that were written long ago.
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

/** A write after a read of its key is what a lost update needs, and what orders the versions of a register. */
const REWRITE_CHANCE = 1 / 3;

/** Transactions that contend for a few keys. Keys count from 0, and the values that are written to each from 1. */
export class TransactionGenerator {
  readonly #write: 'append' | 'w';
  readonly #maxSteps: number;
  readonly #phases: readonly (Phase & { readonly slots: Slot[] })[];
  #keys = 0;
  #phase = 0;
  #left: number = USUAL_TRANSACTIONS;

  /** `varies`: whether it goes through phases with other numbers of keys and writes, if `shape` leaves both open. */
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
