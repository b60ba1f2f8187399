import { cyclicPart } from '../graph/components.ts';
import type { Subgraph } from '../graph/graph.ts';
import { ALL_EDGES, EDGES_UP_TO_ORDER, edgesWhere, Kind } from '../graph/labels.ts';
import type { EdgeFilter } from '../graph/labels.ts';
import { splitTransactions } from '../graph/split.ts';
import { Base, includes, ISOLATION_LEVELS, joinLevels, Order, partsOf } from '../levels.ts';
import type { IsolationLevel } from '../levels.ts';
import type { Analysis } from '../versions/analysis.ts';
import { CycleSearch } from './cycle-search.ts';
import type { Wanted } from './cycle-search.ts';
import type { Examples } from './examples.ts';

const isPlain = (kind: Kind): boolean => kind !== Kind.rw && kind !== Kind.conflict && kind !== Kind.reader;
const WITHOUT_RW = edgesWhere(isPlain);
const RW = edgesWhere((kind) => kind === Kind.rw);

const G_SINGLE: Wanted = { kind: 'G-single-item', seeds: RW, rest: edgesWhere((kind) => kind !== Kind.rw) };
const G_NONADJACENT: Wanted = { kind: 'G-nonadjacent-item', seeds: RW, rest: ALL_EDGES };
const G2: Wanted = { kind: 'G2-item', seeds: RW, rest: edgesWhere((kind) => kind !== Kind.conflict) };

/**
 * One search pass for each level up to snapshot isolation. `edges` selects the edges that hold at the level, except for
 * `rw` edges. `wanted` describes the cycles of such edges that the level forbids in addition to weaker levels.
 */
const PLAIN_PASSES = ISOLATION_LEVELS.filter((name) => partsOf(name).base <= Base.snapshotIsolation).map(
  (name): { name: IsolationLevel; edges: EdgeFilter; wanted: Wanted } => {
    const level = partsOf(name);
    const edges = edgesWhere((kind, needed) => isPlain(kind) && includes(level, needed));
    const [kind, seeds]: [Wanted['kind'], EdgeFilter] =
      level.base === Base.readCommitted
        ? ['G1c', edgesWhere((kind) => kind === Kind.wr)]
        : [
            level.base === Base.readUncommitted ? 'G0' : 'cyclic-versions',
            edgesWhere((kind, { base }) => kind === Kind.ww && base === level.base),
          ];
    return { name, edges, wanted: { kind, seeds, rest: ALL_EDGES } };
  },
);

/**
 * Finds a cycle for each level that is violated by a cycle, and looks for short cycles of each kind. Whether a level is
 * violated is decided from the strongly connected components alone, in linear time.
 *
 * @param cyclic the cyclic part of the dependency graph.
 */
export function findCycles(analysis: Analysis, cyclic: Subgraph, examples: Examples): void {
  if (cyclic.size === 0) return;
  const plain = cyclicPart(cyclic, WITHOUT_RW);

  function search(graph: Subgraph, level: IsolationLevel, ...kinds: Wanted[]): void {
    if (graph.size === 0) return;
    const cycles = new CycleSearch(analysis, graph, examples);
    for (const wanted of kinds) cycles.findShortest(wanted);
    cycles.requireViolation(level);
  }

  for (const order of [Order.none, Order.session, Order.realtime]) {
    // Session and real-time edges are considered only for the levels that do not have a short example yet.
    const open = ISOLATION_LEVELS.filter(
      (name) => partsOf(name).order === order && (order === Order.none || !examples.isExplained(name)),
    );
    for (const { name, edges, wanted } of PLAIN_PASSES)
      if (open.includes(name)) search(cyclicPart(plain, edges), name, wanted);
    const snapshot = joinLevels({ base: Base.snapshotIsolation, order });
    if (!open.includes(snapshot)) continue;
    const all = order === Order.realtime ? cyclic : cyclicPart(cyclic, EDGES_UP_TO_ORDER[order]);
    search(cyclicPart(splitTransactions(all), ALL_EDGES), snapshot, G_SINGLE, G_NONADJACENT);
    const serial = joinLevels({ base: Base.repeatableRead, order });
    if (open.includes(serial)) search(all, serial, G2);
  }
}
