import { Base, Order } from '../levels.ts';
import type { Level } from '../levels.ts';
import { NONE } from '../transaction-table.ts';
import type { Analysis } from '../versions/analysis.ts';
import type { Fact } from '../versions/version-order.ts';

/** An edge between two transactions, given by their rows, with the weakest level at which it holds. */
export type Edge = { readonly from: number; readonly to: number; readonly level: Level } & (
  | { readonly type: 'process' | 'realtime' }
  | { readonly type: 'wr'; readonly version: number }
  | { readonly type: 'ww' | 'rw' | 'conflict'; readonly fact: Fact }
);

export function readEdge(from: number, to: number, version: number): Edge {
  return { type: 'wr', from, to, version, level: { base: Base.readCommitted, order: Order.none } };
}

export function orderEdge(type: 'process' | 'realtime', from: number, to: number): Edge {
  const order = type === 'process' ? Order.session : Order.realtime;
  return { type, from, to, level: { base: Base.readUncommitted, order } };
}

export function keyOfEdge({ writes }: Analysis, edge: Edge): number {
  if ('fact' in edge) return writes.keyOf(edge.fact.later);
  return edge.type === 'wr' ? writes.keyOf(edge.version) : NONE;
}

/** Makes one edge of each run of `process` or of `realtime` edges, since both orders are transitive. */
export function joinOrderEdges(path: readonly Edge[]): Edge[] {
  const joined: Edge[] = [];
  for (const edge of path) {
    const last = joined.at(-1);
    if (last?.type === edge.type && (edge.type === 'process' || edge.type === 'realtime'))
      joined[joined.length - 1] = { ...edge, from: last.from };
    else joined.push(edge);
  }
  return joined;
}
