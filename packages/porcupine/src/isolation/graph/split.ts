import { Base, Order } from '../levels.ts';
import { NONE } from '../transaction-table.ts';
import { emptyGraph } from './graph.ts';
import type { Subgraph } from './graph.ts';
import { Kind, kindOf, labelOf, leavesBegin } from './labels.ts';

const INNER = labelOf(Kind.inner, Base.readUncommitted, Order.none);

/**
 * Splits each transaction into a begin node and a commit node. An `rw` edge leads from a begin to a commit, and any
 * other edge leads from a commit to a begin. As a result, no path has two consecutive `rw` edges, and the cycles are
 * exactly those that snapshot isolation forbids (Cerone and Gotsman 2016).
 */
export function splitTransactions({ size, first, target, label, cause, row }: Subgraph): Subgraph {
  const begin = new Int32Array(size + 1);
  for (let node = 0; node < size; node++) begin[node + 1] = begin[node]! + (row[node] === NONE ? 1 : 2);
  const nodes = begin[size]!;
  const split = { ...emptyGraph(nodes, target.length + nodes - size), row: new Int32Array(nodes) };
  let at = 0;

  function copy(edge: number): void {
    split.target[at] = begin[target[edge]!]! + (kindOf(label[edge]!) === Kind.rw ? 1 : 0);
    split.label[at] = label[edge]!;
    split.cause[at++] = cause[edge]!;
  }

  for (let node = 0; node < size; node++) {
    const isTransaction = row[node] !== NONE;
    const last = begin[node + 1]! - 1;
    split.row[begin[node]!] = split.row[last] = row[node]!;
    if (isTransaction) {
      split.target[at] = last;
      split.label[at++] = INNER;
      for (let edge = first[node]!; edge < first[node + 1]!; edge++)
        if (leavesBegin(label[edge]!)) copy(edge);
      split.first[last] = at;
    }
    for (let edge = first[node]!; edge < first[node + 1]!; edge++)
      if (!isTransaction || !leavesBegin(label[edge]!)) copy(edge);
    split.first[last + 1] = at;
  }
  return split;
}
