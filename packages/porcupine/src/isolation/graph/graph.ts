import { Column } from '../column.ts';

/**
 * A directed graph in compressed sparse row form. The edges of node `n` are numbered from `first[n]` up to `first[n +
 * 1]`.
 */
export interface Graph {
  readonly size: number;
  readonly first: Int32Array;
  // The remaining arrays are indexed by edge.
  readonly target: Int32Array;
  readonly label: Uint8Array;
  /**
   * For a `wr` edge, the version that was read. For a `ww`, `rw` or `conflict` edge, the fact that justifies the edge.
   */
  readonly cause: Int32Array;
}

/** A graph made from a part of the dependency graph. */
export interface Subgraph extends Graph {
  /** By node: the row of its transaction; negative for an extra node. */
  readonly row: Int32Array;
}

export class GraphBuilder {
  readonly #source: Column<Int32Array>;
  readonly #target: Column<Int32Array>;
  readonly #label: Column<Uint8Array>;
  readonly #cause: Column<Int32Array>;

  /** @param capacity a guess at the number of edges. */
  constructor(capacity: number) {
    this.#source = new Column(Int32Array, capacity);
    this.#target = new Column(Int32Array, capacity);
    this.#label = new Column(Uint8Array, capacity);
    this.#cause = new Column(Int32Array, capacity);
  }

  add(source: number, target: number, label: number, cause: number): void {
    this.#source.push(source);
    this.#target.push(target);
    this.#label.push(label);
    this.#cause.push(cause);
  }

  /** The edges of a node keep the order in which they were added. */
  build(size: number): Graph {
    const { data: sources, length } = this.#source;
    const [targets, labels, causes] = [this.#target.data, this.#label.data, this.#cause.data];
    const graph = emptyGraph(size, length);
    const { first, target, label, cause } = graph;
    for (let edge = 0; edge < length; edge++) first[sources[edge]!]!++;
    for (let node = 0; node < size; node++) first[node + 1]! += first[node]!;
    for (let edge = length - 1; edge >= 0; edge--) {
      const at = --first[sources[edge]!]!;
      target[at] = targets[edge]!;
      label[at] = labels[edge]!;
      cause[at] = causes[edge]!;
    }
    return graph;
  }
}

export function emptyGraph(size: number, edges: number): Graph {
  return {
    size,
    first: new Int32Array(size + 1),
    target: new Int32Array(edges),
    label: new Uint8Array(edges),
    cause: new Int32Array(edges),
  };
}
