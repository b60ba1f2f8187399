import { Base, joinLevels, Order, partsOf, weakestOf } from '../levels.ts';
import type { IsolationLevel, Level } from '../levels.ts';
import type { AnomalyType, CycleType } from '../result.ts';
import type { Analysis } from '../versions/analysis.ts';
import { joinEdges, keyOfEdge } from './edge.ts';
import type { Edge } from './edge.ts';

export type CycleKind = CycleType | 'cyclic-versions';

/** The common names of cycles. */
export type CycleName =
  | 'dirty write'
  | 'circular information flow'
  | 'cyclic versions'
  | 'fractured read'
  | 'causality violation'
  | 'stale read'
  | 'lost update'
  | 'read skew'
  | 'long fork'
  | 'non-adjacent anti-dependencies'
  | 'write skew';

/** A cycle with its names, and the weakest levels that forbid it. */
export interface Cycle {
  readonly edges: readonly Edge[];
  readonly kind: CycleKind;
  readonly type: AnomalyType;
  readonly name: CycleName;
  readonly violates: readonly IsolationLevel[];
}

const SUFFIXES = { [Order.none]: '', [Order.session]: '-process', [Order.realtime]: '-realtime' } as const;

/** Classifies a cycle by its edges alone, regardless of which search found it. */
export function classify(analysis: Analysis, path: readonly Edge[]): Cycle {
  const edges = simplify(analysis, path);
  const levels = edges.map(({ level }) => level);
  const needed = {
    base: levels.reduce<Base>((most, { base }) => (base > most ? base : most), Base.readUncommitted),
    order: levels.reduce<Order>((most, { order }) => (order > most ? order : most), Order.none),
  };
  const isOneKey = new Set(edges.map((edge) => keyOfEdge(analysis, edge))).size === 1;
  const [kind, name, ...bases] = shapeOf(edges, needed, isOneKey, analysis.lists === undefined);
  // Causal consistency is defined only with session order, so that order is added here. Without it, `joinLevels` would
  // return snapshot isolation.
  const forbidding = bases.map((base) => ({
    base,
    order: base === Base.causal ? Order.session : Order.none,
  }));
  const violates = weakestOf(forbidding.map((level) => joinLevels(needed, level)));
  const type = kind === 'cyclic-versions' ? kind : (`${kind}${SUFFIXES[needed.order]}` as const);
  return { edges, kind, type, name, violates };
}

/**
 * Returns the kind of the cycle, its common name, and the weakest levels that forbid a cycle of this shape, provided
 * that the edges hold at those levels.
 */
function shapeOf(
  edges: readonly Edge[],
  needed: Level,
  isOneKey: boolean,
  isRegister: boolean,
): [CycleKind, CycleName, ...Base[]] {
  const others = edges.filter(({ type }) => type !== 'rw');
  const count = edges.length - others.length;
  const only = (...types: Edge['type'][]): boolean => others.every(({ type }) => types.includes(type));
  if (count === 0) {
    if (needed.base === Base.readAtomic) return ['cyclic-versions', 'fractured read', needed.base];
    if (needed.base > Base.readCommitted || (isRegister && isOneKey && only('ww')))
      return ['cyclic-versions', 'cyclic versions', needed.base];
    if (only('ww', 'process', 'realtime')) return ['G0', 'dirty write', Base.readUncommitted];
    return ['G1c', 'circular information flow', Base.readCommitted];
  }
  if (hasAdjacentAntiDependencies(edges)) return ['G2-item', 'write skew', Base.repeatableRead];
  const snapshot = Base.snapshotIsolation;
  if (count > 1)
    return [
      'G-nonadjacent-item',
      only('wr', 'process', 'realtime') ? 'long fork' : 'non-adjacent anti-dependencies',
      snapshot,
    ];
  if (only('wr') && others.length === 1) return ['G-single-item', 'fractured read', Base.readAtomic];
  if (only('wr', 'process'))
    return ['G-single-item', only('process') ? 'stale read' : 'causality violation', Base.causal, snapshot];
  if (isOneKey && only('ww', 'conflict')) return ['G-single-item', 'lost update', snapshot];
  const isStale = others.some(({ level }) => level.order > Order.none);
  return ['G-single-item', isStale ? 'stale read' : 'read skew', snapshot];
}

function simplify(analysis: Analysis, path: readonly Edge[]): Edge[] {
  // The second pass merges a run of edges that wraps around from the end of the path to its start.
  const edges = joinEdges(analysis, rotate(joinEdges(analysis, withoutRepeats(path)), 1));
  const conflict = edges.find((edge) => edge.type === 'conflict');
  // A conflict edge is also an `rw` edge, and is shown as one unless another `rw` edge is next to it.
  if (conflict !== undefined && 'fact' in conflict && edges.every(({ type }) => type !== 'rw'))
    edges[edges.indexOf(conflict)] = { ...conflict, type: 'rw' };
  const earliest = edges.reduce((best, { from }, at) => (from < edges[best]!.from ? at : best), 0);
  return rotate(edges, earliest);
}

/**
 * Removes repeated transactions from a cycle. A cycle through the begin and commit nodes may visit a transaction twice.
 * It then consists of two cycles that meet at that transaction, and at least one of them has no two consecutive `rw`
 * edges.
 */
function withoutRepeats(path: readonly Edge[]): readonly Edge[] {
  const kept: Edge[] = [];
  const positions = new Map<number, number>();
  for (const edge of path) {
    const start = positions.get(edge.from);
    if (start !== undefined) {
      const inner = kept.splice(start);
      if (!hasAdjacentAntiDependencies(inner)) return inner;
      for (const { from } of inner) positions.delete(from);
    }
    positions.set(edge.from, kept.push(edge) - 1);
  }
  return kept;
}

function hasAdjacentAntiDependencies(edges: readonly Edge[]): boolean {
  return edges.some(({ type }, at) => type === 'rw' && edges.at(at - 1)!.type === 'rw');
}

function rotate(edges: readonly Edge[], start: number): Edge[] {
  return edges.slice(start).concat(edges.slice(0, start));
}

/** A sort key: the strength of the weakest level that a cycle violates. */
export function strengthOf({ violates }: Cycle): number {
  return Math.min(...violates.map(partsOf).map(({ base, order }) => 8 * order + base));
}
