import { causalPath } from './cycles/causal-path.ts';
import { Examples } from './cycles/examples.ts';
import { findCycles } from './cycles/find-cycles.ts';
import { explainCycle } from './explain/explain-cycle.ts';
import { explainFindings } from './explain/explain-findings.ts';
import { cyclicPart } from './graph/components.ts';
import { buildDependencyGraph } from './graph/dependency-graph.ts';
import type { Graph, Subgraph } from './graph/graph.ts';
import { ALL_EDGES } from './graph/labels.ts';
import { Base, Order } from './levels.ts';
import type { Anomaly } from './result.ts';
import { NONE } from './transaction-table.ts';
import type { Analysis } from './versions/analysis.ts';
import { findCausalViolations } from './versions/causality.ts';
import { orderByCommit } from './versions/commit-order.ts';
import { orderLists } from './versions/list-order.ts';
import { orderRegisters } from './versions/register-order.ts';
import { findFracturedReads } from './versions/visibility.ts';
import type { MissedWrite } from './versions/visibility.ts';

export interface Found {
  readonly anomalies: readonly Anomaly[];
  readonly graph: Graph & { readonly dependencies: number };
  /**
   * Up to this level, the absence of anomalies proves that a level holds. Undefined if a limit was reached, in which
   * case the absence of anomalies proves nothing.
   */
  readonly exactUpTo: Base | undefined;
}

/** Finds an example for every level that the history is known to violate. */
export function findAnomalies(analysis: Analysis): Found {
  const { lists, writes } = analysis;
  const findings = explainFindings(analysis);
  const examples = new Examples(
    analysis,
    findings.flatMap(({ violates }) => violates),
  );
  let isCausalComplete = true;

  function offer(missed: readonly MissedWrite[]): void {
    for (const fact of missed) {
      const { first: writer, second: reader } = fact;
      const level = { base: Base.readCommitted, order: Order.none };
      examples.offer([
        ...causalPath(analysis, writer, reader),
        { type: 'rw', from: reader, to: writer, level, fact },
      ]);
    }
  }

  function checkVisibility(members: Uint8Array): void {
    offer(findFracturedReads(analysis));
    if (examples.isViolated('causal')) return;
    const { missed, isComplete } = findCausalViolations(analysis, members);
    offer(missed);
    isCausalComplete = isComplete;
  }

  if (lists === undefined) {
    // Visibility is checked before the graph is built. The writes that a transaction must see constrain the order of a
    // register's versions, and the graph is built from that order.
    orderRegisters(analysis);
    checkVisibility(writes.isCommitted);
  } else orderLists(analysis, lists);
  const isCommitOrderComplete = orderByCommit(analysis);
  const graph = buildDependencyGraph(analysis);
  const cyclic = cyclicPart(graph, ALL_EDGES);
  findCycles(analysis, cyclic, examples);
  // With lists, a missed write forms a cycle that snapshot isolation forbids too, so only the transactions on cycles
  // need to be checked. A lost update can hide the edges of that cycle, and then all committed transactions are
  // checked.
  if (lists !== undefined && examples.isViolated('strong-session-snapshot-isolation'))
    checkVisibility(
      analysis.findings.byKind.has('lost-update') ? writes.isCommitted : rowsOf(cyclic, analysis),
    );

  return {
    anomalies: [...findings, ...examples.select().map((cycle) => explainCycle(analysis, cycle))],
    graph,
    exactUpTo: !isCommitOrderComplete ? undefined : isCausalComplete ? Base.causal : Base.readAtomic,
  };
}

function rowsOf(graph: Subgraph, { table }: Analysis): Uint8Array {
  const isMember = new Uint8Array(table.length);
  for (const row of graph.row) if (row !== NONE) isMember[row] = 1;
  return isMember;
}
