import { impliesLevel } from '../levels.ts';
import type { IsolationLevel } from '../levels.ts';
import type { Analysis } from '../versions/analysis.ts';
import { classify, strengthOf } from './classify.ts';
import type { Cycle, CycleKind } from './classify.ts';
import type { Edge } from './edge.ts';

/** The shortest cycles found so far, and the levels that they and the other anomalies violate. */
export class Examples {
  readonly #analysis: Analysis;
  readonly #others: readonly IsolationLevel[];
  readonly #shortest = new Map<string, Cycle>();

  /** @param violated the levels that the anomalies without a cycle violate. */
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
    return (
      follows(level, this.#others) ||
      [...this.#shortest.values()].some(({ violates }) => follows(level, violates))
    );
  }

  /** The shortest of each kind, without sessions and real time if it can be, and any that violates a further level. */
  select(): Cycle[] {
    const cycles = [...this.#shortest.values()].sort(
      (a, b) => orderOf(a) - orderOf(b) || a.edges.length - b.edges.length || strengthOf(a) - strengthOf(b),
    );
    const violated = [...this.#others];
    const kinds = new Set<CycleKind>();
    return cycles.filter((cycle) => {
      const { kind, violates } = cycle;
      // Sessions or real time lengthen one stale read to any number of cycles with several `rw` edges.
      const isDerived = orderOf(cycle) > 0 && (kind === 'G-nonadjacent-item' || kind === 'G2-item');
      if ((kinds.has(kind) || isDerived) && violates.every((level) => follows(level, violated))) return false;
      kinds.add(kind);
      violated.push(...violates);
      return true;
    });
  }
}

function follows(level: IsolationLevel, violated: readonly IsolationLevel[]): boolean {
  return violated.some((weaker) => impliesLevel(level, weaker));
}

function orderOf({ edges }: Cycle): number {
  return edges.reduce((most, { level }) => Math.max(most, level.order), 0);
}
