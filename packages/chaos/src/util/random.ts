/** A seeded random number generator. */
export interface Random {
  /** In [0, 1). */
  fraction(): number;
  /** A whole number in [0, `bound`). */
  below(bound: number): number;
  pick<Item>(items: readonly Item[]): Item;
  /** True with the probability `p`. */
  chance(p: number): boolean;
}
