import { invariant } from '../invariant.ts';
import { NONE, Outcome } from '../transaction-table.ts';
import type { Analysis } from '../versions/analysis.ts';
import { forEachPredecessor } from '../versions/causality.ts';
import { joinEdges, orderEdge, readEdge } from './edge.ts';
import type { Edge } from './edge.ts';

/** Finds a short path of `wr` and `process` edges between two transactions. Such a path must exist. */
export function causalPath(analysis: Analysis, from: number, to: number): Edge[] {
  const { session, outcome } = analysis.table;
  const own = outcome.data[from] === Outcome.ok ? session.data[from]! : NONE;
  /** For each row that the search has reached, the first edge of the path from that row to `to`. */
  const next = new Map<number, Edge | undefined>([[to, undefined]]);
  for (const row of next.keys()) {
    forEachPredecessor(analysis, row, (before, version) => {
      if (!next.has(before))
        next.set(
          before,
          version === NONE ? orderEdge('process', before, row) : readEdge(before, row, version),
        );
    });
    if (!next.has(from) && own !== NONE && session.data[row] === own && row > from)
      next.set(from, orderEdge('process', from, row));
    if (next.has(from)) break;
  }
  const path: Edge[] = [];
  for (let edge = next.get(from); edge !== undefined; edge = next.get(edge.to)) path.push(edge);
  invariant(path.length > 0, 'a path of reads and sessions to a write that must be visible');
  return joinEdges(analysis, path);
}
