import { Base, Order } from '../levels.ts';
import type { Level } from '../levels.ts';
import { NONE } from '../transaction-table.ts';
import type { Analysis } from '../versions/analysis.ts';
import { Reason } from '../versions/version-order.ts';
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

/**
 * Merges consecutive edges of the same transitive order into one edge. The transitive orders are session order,
 * real-time order, and the order of the elements in a list that was read.
 */
export function joinEdges(analysis: Analysis, path: readonly Edge[]): Edge[] {
  const joined: Edge[] = [];
  for (const edge of path) {
    const last = joined.at(-1);
    const both = last === undefined || last.from === edge.to ? undefined : join(analysis, last, edge);
    if (both === undefined) joined.push(edge);
    else joined[joined.length - 1] = both;
  }
  return joined;
}

function join({ lists, writes }: Analysis, first: Edge, second: Edge): Edge | undefined {
  if (first.type !== second.type) return undefined;
  if (first.type === 'process' || first.type === 'realtime') return { ...first, to: second.to };
  if (first.type !== 'ww' || second.type !== 'ww' || lists === undefined) return undefined;
  const [{ earlier }, { later, reason }] = [first.fact, second.fact];
  if (first.fact.reason !== Reason.listed || writes.keyOf(earlier) !== writes.keyOf(later)) return undefined;
  const isLater = reason === Reason.listed && lists.position[earlier]! < lists.position[later]!;
  if (!isLater && reason !== Reason.unread) return undefined;
  const level = first.level.base > second.level.base ? first.level : second.level;
  return { ...second, from: first.from, level, fact: { ...second.fact, earlier } };
}
