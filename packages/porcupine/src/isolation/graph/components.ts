import { NONE } from '../transaction-table.ts';
import { emptyGraph } from './graph.ts';
import type { Graph, Subgraph } from './graph.ts';
import type { EdgeFilter } from './labels.ts';

/**
 * Numbers the strongly connected components (Tarjan 1972), without recursion. No edge leads to a higher number.
 *
 * @returns the number of each node's component.
 */
export function findComponents({ size, first, target, label }: Graph, filter: EdgeFilter): Int32Array {
  const component = new Int32Array(size).fill(NONE);
  /**
   * For each node, one more than the lowest position in `open` that the node reaches. It is 0 until the node is
   * visited.
   */
  const low = new Int32Array(size);
  const open = new Int32Array(size);
  const path = new Int32Array(size);
  const nextEdge = first.slice();
  let opened = 0;
  let components = 0;
  for (let root = 0; root < size; root++) {
    if (low[root] !== 0) continue;
    open[opened] = path[0] = root;
    low[root] = ++opened;
    for (let depth = 0; depth >= 0;) {
      const node = path[depth]!;
      const end = first[node + 1]!;
      let edge = nextEdge[node]!;
      for (; edge < end; edge++) {
        if (filter[label[edge]!] === 0) continue;
        const next = target[edge]!;
        if (low[next] === 0) break;
        if (component[next] === NONE && low[next]! < low[node]!) low[node] = low[next]!;
      }
      if (edge < end) {
        // When the search returns to this node, it examines this edge again, and picks up the target's `low` at that
        // point.
        nextEdge[node] = edge;
        open[opened] = path[++depth] = target[edge]!;
        low[target[edge]!] = ++opened;
        continue;
      }
      depth--;
      if (open[low[node]! - 1] !== node) continue;
      while (opened >= low[node]!) component[open[--opened]!] = components;
      components++;
    }
  }
  return component;
}

/**
 * Returns the nodes and edges that lie on a cycle, considering only the edges that match the filter. The graph must
 * have no self-loops.
 */
export function cyclicPart(graph: Subgraph, filter: EdgeFilter): Subgraph {
  if (graph.size === 0) return graph;
  const { first, target, label, cause } = graph;
  const component = findComponents(graph, filter);
  const isKept = (node: number, edge: number): boolean =>
    component[target[edge]!] === component[node] && filter[label[edge]!] === 1;
  const renumbered = new Int32Array(graph.size).fill(NONE);
  let size = 0;
  let edges = 0;
  for (let node = 0; node < graph.size; node++) {
    const before = edges;
    for (let edge = first[node]!; edge < first[node + 1]!; edge++) if (isKept(node, edge)) edges++;
    if (edges > before) renumbered[node] = size++;
  }
  const part = { ...emptyGraph(size, edges), row: new Int32Array(size) };
  for (let node = 0, at = 0; at < edges; node++) {
    if (renumbered[node] === NONE) continue;
    for (let edge = first[node]!; edge < first[node + 1]!; edge++) {
      if (!isKept(node, edge)) continue;
      part.target[at] = renumbered[target[edge]!]!;
      part.label[at] = label[edge]!;
      part.cause[at++] = cause[edge]!;
    }
    part.row[renumbered[node]!] = graph.row[node]!;
    part.first[renumbered[node]! + 1] = at;
  }
  return part;
}
