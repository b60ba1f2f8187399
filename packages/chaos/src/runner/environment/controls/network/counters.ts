/** One value of a counter in the kernel, such as `['n1>n2', 'lost', 120]`. */
export type Reading<Name extends string> = readonly [link: string, name: Name, value: number];

/**
 * Accumulates totals by link from kernel counters, which restart at 0 whenever a rule is replaced or a namespace is
 * lost.
 */
export class Counters<Name extends string> {
  readonly #carried = new Map<string, number>();
  readonly #latest = new Map<string, readonly Reading<Name>[]>();

  update(source: string, readings: readonly Reading<Name>[]): void {
    this.#latest.set(source, readings);
  }

  /** Adds the last readings of a source to the totals, because its counters are restarting at 0. */
  carry(source: string): void {
    for (const [link, name, value] of this.#latest.get(source) ?? []) {
      this.#carried.set(`${link} ${name}`, (this.#carried.get(`${link} ${name}`) ?? 0) + value);
    }
    this.#latest.delete(source);
  }

  total(link: string, name: Name): number {
    const latest = [...this.#latest.values()].flat().filter((each) => each[0] === link && each[1] === name);
    return latest.reduce((sum, [, , value]) => sum + value, this.#carried.get(`${link} ${name}`) ?? 0);
  }

  reset(): void {
    this.#carried.clear();
    this.#latest.clear();
  }
}
