import type { Subgraph } from '../graph/graph.ts';
import { Kind, kindOf } from '../graph/labels.ts';
import type { EdgeFilter } from '../graph/labels.ts';
import { NONE } from '../transaction-table.ts';

/** Finds shortest cycles breadth first. The length of a path is the number of transactions that it enters. */
export class PathFinder {
  /** Edges looked at so far. */
  steps = 0;
  readonly #graph: Subgraph;
  // These arrays are indexed by node.
  readonly #visitedIn: Int32Array;
  readonly #distance: Int32Array;
  readonly #parent: Int32Array;
  readonly #parentEdge: Int32Array;
  #search = 0;

  constructor(graph: Subgraph) {
    this.#graph = graph;
    this.#visitedIn = new Int32Array(graph.size);
    this.#distance = new Int32Array(graph.size);
    this.#parent = new Int32Array(graph.size);
    this.#parentEdge = new Int32Array(graph.size);
  }

  /**
   * Returns the edges of a shortest cycle that leaves the node `source` by the edge `seed` and continues along edges
   * that match the filter. Returns undefined if there is no such cycle within the limits.
   */
  cycleThrough(
    source: number,
    seed: number,
    filter: EdgeFilter,
    maxLength: number,
    maxSteps: number,
  ): number[] | undefined {
    const { first, target, label } = this.#graph;
    const end = this.steps + maxSteps;
    this.#search++;
    let distance = this.#lengthOf(seed);
    this.#reach(source, seed, distance);
    for (let nodes = [target[seed]!]; nodes.length > 0; distance++) {
      const further: number[] = [];
      for (const node of nodes) {
        if (this.#distance[node] !== distance) continue;
        if (this.steps > end) return undefined;
        this.steps += 1 + first[node + 1]! - first[node]!;
        for (let edge = first[node]!; edge < first[node + 1]!; edge++) {
          if (filter[label[edge]!] === 0) continue;
          const length = distance + this.#lengthOf(edge);
          if (length > maxLength || !this.#reach(node, edge, length)) continue;
          if (target[edge] === source) return this.#pathTo(source);
          (length === distance ? nodes : further).push(target[edge]!);
        }
      }
      nodes = further;
    }
    return undefined;
  }

  #lengthOf(edge: number): number {
    const { row, target, label } = this.#graph;
    return row[target[edge]!] === NONE || kindOf(label[edge]!) === Kind.inner ? 0 : 1;
  }

  /** @returns whether this is the shortest way so far to the target of the edge. */
  #reach(parent: number, edge: number, distance: number): boolean {
    const node = this.#graph.target[edge]!;
    if (this.#visitedIn[node] === this.#search && this.#distance[node]! <= distance) return false;
    this.#visitedIn[node] = this.#search;
    this.#distance[node] = distance;
    this.#parent[node] = parent;
    this.#parentEdge[node] = edge;
    return true;
  }

  #pathTo(source: number): number[] {
    const path: number[] = [];
    let node = source;
    do {
      path.push(this.#parentEdge[node]!);
      node = this.#parent[node]!;
    } while (node !== source);
    return path.reverse();
  }
}
