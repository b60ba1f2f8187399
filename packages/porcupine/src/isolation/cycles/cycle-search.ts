import type { Subgraph } from '../graph/graph.ts';
import { ALL_EDGES, Kind, kindOf, levelOf } from '../graph/labels.ts';
import type { EdgeFilter } from '../graph/labels.ts';
import { invariant } from '../invariant.ts';
import type { IsolationLevel } from '../levels.ts';
import { NONE } from '../transaction-table.ts';
import type { Analysis } from '../versions/analysis.ts';
import type { CycleKind } from './classify.ts';
import { orderEdge, readEdge } from './edge.ts';
import type { Edge } from './edge.ts';
import type { Examples } from './examples.ts';
import { PathFinder } from './path-finder.ts';

// The limits count steps instead of time, so that every machine gets the same result. They affect only which example is
// shown, never the verdict.
const STEPS_PER_KIND = 2_000_000;
const STEPS_PER_SEED = 10_000;
/** The number of steps that is charged for classifying one cycle. */
const STEPS_PER_CYCLE = 500;
/** How many edges of a long cycle are tried in search of a shorter one. */
const RETRIED_EDGES = 3;

/** What to look for: cycles that start with an edge in `seeds` and continue with edges in `rest`. */
export interface Wanted {
  readonly kind: CycleKind;
  readonly seeds: EdgeFilter;
  readonly rest: EdgeFilter;
}

/** Searches a graph in which every edge lies on a cycle, and adds the cycles that it finds to the examples. */
export class CycleSearch {
  readonly #analysis: Analysis;
  readonly #graph: Subgraph;
  readonly #examples: Examples;
  readonly #finder: PathFinder;

  constructor(analysis: Analysis, graph: Subgraph, examples: Examples) {
    [this.#analysis, this.#graph, this.#examples] = [analysis, graph, examples];
    this.#finder = new PathFinder(graph);
  }

  /** Tries each seed edge in turn, looking for a cycle of the wanted kind that is shorter than the best so far. */
  findShortest({ kind, seeds, rest }: Wanted): void {
    const { size, first, label } = this.#graph;
    const least = kind === 'G-nonadjacent-item' ? 4 : 2;
    let end = this.#finder.steps + STEPS_PER_KIND;
    let best = Infinity;
    for (let node = 0; node < size; node++) {
      for (let seed = first[node]!; seed < first[node + 1]!; seed++) {
        if (seeds[label[seed]!] === 0) continue;
        if (best <= least || this.#finder.steps > end) return;
        const path = this.#finder.cycleThrough(node, seed, rest, best - 1, STEPS_PER_SEED);
        if (path === undefined) continue;
        end -= STEPS_PER_CYCLE;
        const cycle = this.#examples.offer(this.#edgesOf(path));
        if (cycle.kind === kind) best = Math.min(best, cycle.edges.length);
      }
    }
  }

  /**
   * Makes sure that the level has an example. Every cycle in the graph violates the level, so this search runs without
   * limits and accepts a cycle of any length.
   */
  requireViolation(level: IsolationLevel): void {
    if (this.#graph.size === 0 || this.#examples.isExplained(level)) return;
    const path = this.#finder.cycleThrough(0, 0, ALL_EDGES, Infinity, Infinity);
    invariant(path !== undefined, 'a cycle in a strongly connected component');
    const { edges } = this.#examples.offer(this.#edgesOf(path));
    for (const at of this.#mostBackward(path)) {
      const source = this.#graph.target[path.at(at - 1)!]!;
      const shorter = this.#finder.cycleThrough(source, path[at]!, ALL_EDGES, edges.length - 1, Infinity);
      if (shorter !== undefined) this.#examples.offer(this.#edgesOf(shorter));
    }
    invariant(this.#examples.isViolated(level), `a cycle that ${level} forbids`);
  }

  /**
   * The positions of the edges that lead furthest back in the history. Edges that lead forward are usually not the
   * anomaly.
   */
  #mostBackward(path: readonly number[]): number[] {
    const entered = this.#transactionsOn(path);
    return entered
      .map(({ at, row }, index) => ({ at, distance: entered.at(index - 1)!.row - row }))
      .sort((a, b) => b.distance - a.distance)
      .slice(0, RETRIED_EDGES)
      .map(({ at }) => at);
  }

  /**
   * Returns the position of each edge of the path that enters a transaction, together with the row of that transaction.
   */
  #transactionsOn(path: readonly number[]): { readonly at: number; readonly row: number }[] {
    const { row, target, label } = this.#graph;
    return path
      .map((edge, at) => ({ at, row: kindOf(label[edge]!) === Kind.inner ? NONE : row[target[edge]!]! }))
      .filter((entered) => entered.row !== NONE);
  }

  /**
   * Replaces each path through extra nodes with one edge, which has the kind of the edge that leaves the last extra
   * node.
   */
  #edgesOf(path: readonly number[]): Edge[] {
    const entered = this.#transactionsOn(path);
    return entered.map(({ at, row: to }, index): Edge => {
      const from = entered.at(index - 1)!.row;
      const label = this.#graph.label[path[at]!]!;
      const cause = this.#graph.cause[path[at]!]!;
      const kind = kindOf(label);
      if (kind === Kind.wr) return readEdge(from, to, cause);
      if (kind === Kind.process) return orderEdge('process', from, to);
      if (kind === Kind.realtime) return orderEdge('realtime', from, to);
      const type = kind === Kind.ww ? 'ww' : kind === Kind.rw ? 'rw' : 'conflict';
      return { type, from, to, level: levelOf(label), fact: this.#analysis.order.at(cause) };
    });
  }
}
