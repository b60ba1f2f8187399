import { impliesLevel } from '../levels.ts';
import type { IsolationLevel } from '../levels.ts';
import type { Analysis } from '../versions/analysis.ts';
import { classify, strengthOf } from './classify.ts';
import type { Cycle } from './classify.ts';
import type { Edge } from './edge.ts';

/** A cycle with at most this many edges counts as easy to follow. */
const SHORT = 6;

/** The shortest cycles found so far, and the levels that are violated by these cycles or by other anomalies. */
export class Examples {
  readonly #analysis: Analysis;
  readonly #others: readonly IsolationLevel[];
  readonly #shortest = new Map<string, Cycle>();

  /** @param violated the levels that are violated by anomalies other than cycles. */
  constructor(analysis: Analysis, violated: readonly IsolationLevel[]) {
    this.#analysis = analysis;
    this.#others = violated;
  }

  offer(path: readonly Edge[]): Cycle {
    const cycle = classify(this.#analysis, path);
    const key = [cycle.type, ...cycle.violates].join();
    if (cycle.edges.length < (this.#shortest.get(key)?.edges.length ?? Infinity))
      this.#shortest.set(key, cycle);
    return cycle;
  }

  isViolated(level: IsolationLevel): boolean {
    return this.#hasExample(level, [...this.#shortest.values()], Infinity);
  }

  /** Whether the level has an example that is easy to follow. */
  isExplained(level: IsolationLevel): boolean {
    return this.#hasExample(level, [...this.#shortest.values()], SHORT);
  }

  /**
   * Selects the shortest cycle of each kind, if possible one without session or real-time edges. Further cycles are
   * added if they violate an additional level, or are shorter than a long example.
   */
  select(): Cycle[] {
    const cycles = [...this.#shortest.values()].sort(
      (a, b) => orderOf(a) - orderOf(b) || a.edges.length - b.edges.length || strengthOf(a) - strengthOf(b),
    );
    const selected: Cycle[] = [];
    for (const cycle of cycles) {
      const { kind, violates, edges } = cycle;
      // With session or real-time edges, a single stale read yields any number of longer cycles with several `rw`
      // edges.
      const isDerived = orderOf(cycle) > 0 && (kind === 'G-nonadjacent-item' || kind === 'G2-item');
      const isNewKind = !isDerived && selected.every((other) => other.kind !== kind);
      const maxLength = Math.max(SHORT, edges.length);
      if (isNewKind || !violates.every((level) => this.#hasExample(level, selected, maxLength)))
        selected.push(cycle);
    }
    return selected;
  }

  #hasExample(level: IsolationLevel, cycles: readonly Cycle[], maxLength: number): boolean {
    const violated = cycles.flatMap(({ edges, violates }) => (edges.length <= maxLength ? violates : []));
    return [...this.#others, ...violated].some((weaker) => impliesLevel(level, weaker));
  }
}

function orderOf({ edges }: Cycle): number {
  return edges.reduce((most, { level }) => Math.max(most, level.order), 0);
}
