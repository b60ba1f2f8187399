import { SeededRandom } from '@seaworthy/core/testing';
import { MIB } from '@seaworthy/test-support';

/** The default limits of docs/reference/errors.md#limits. */
export const LIMITS = {
  keyBytes: 65_536,
  valueBytes: 1.5 * MIB,
  /** What fits into a gRPC message of 2 MiB, and in base64 into an HTTP body of 4 MiB, with room for the rest. */
  requestBytes: 1.8 * MIB,
  accessRequestBytes: 0.9 * MIB,
  /** In each list of an etcd transaction. */
  operations: 128,
  /** A permission is three of the 16,384 values that a JSON body may have. */
  permissions: 5_000,
  users: 10_000,
  rolesOfUser: 1_000,
  keysOfLease: 50_000,
  sessions: 4_096,
} as const;

/** The seeded choices of one trial. */
export class Sizes {
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  /**
   * Mostly one of the two ends, since overhead dominates at one and payload at the other. Otherwise, every order of
   * magnitude is equally likely.
   */
  between(least: number, most: number): number {
    const share = this.oneOf([0, 1, 1, this.#random.uint32() / 2 ** 32]);
    return Math.round(least * (Math.max(least, Math.floor(most)) / least) ** share);
  }

  oneOf<Choice>(choices: readonly Choice[]): Choice {
    return choices[this.#random.uint32() % choices.length] as Choice;
  }

  shuffled<Item>(items: readonly Item[]): Item[] {
    return items
      .map((item) => ({ item, order: this.#random.uint32() }))
      .sort((one, other) => one.order - other.order)
      .map(({ item }) => item);
  }
}

/** A unique name of `length` characters. The number comes first, so that names share no long prefix. */
export function nameOf(prefix: string, number: number, length: number): string {
  return `${prefix}${number.toString(36).padStart(5, '0')}`.padEnd(length, 'x');
}

/** How many items of `bytes` each fit into `room`, up to `most`. */
export function fitting(bytes: number, most: number, room: number = LIMITS.requestBytes): number {
  const ITEM_OVERHEAD_BYTES = 40;
  return Math.max(1, Math.min(most, Math.floor(room / (bytes + ITEM_OVERHEAD_BYTES))));
}
