import { Order } from '../levels.ts';
import type { Base, Level } from '../levels.ts';

/** The kinds of edges. */
export const Kind = {
  ww: 0,
  wr: 1,
  rw: 2,
  /**
   * An `rw` edge whose source also writes the key. At snapshot isolation and above, two writers of a key cannot
   * overlap, so the edge counts as `ww`.
   */
  conflict: 3,
  /** An edge from a reader to the extra node of the version that it read. The `rw` edges start at that extra node. */
  reader: 4,
  process: 5,
  /** An edge to, from or between the extra nodes that represent points in time. */
  realtime: 6,
  /** An edge from the begin node of a transaction to its commit node, in a graph that has both nodes. */
  inner: 7,
} as const;
export type Kind = (typeof Kind)[keyof typeof Kind];

/** One byte for the kind of an edge and the weakest level at which it holds. */
export function labelOf(kind: Kind, base: Base, order: Order): number {
  return kind | (base << 3) | (order << 6);
}

export function kindOf(label: number): Kind {
  return (label & 7) as Kind;
}

export function levelOf(label: number): Level {
  return { base: ((label >> 3) & 7) as Base, order: (label >> 6) as Order };
}

/** Whether an edge starts at the begin node of its transaction rather than at the commit node. */
export function leavesBegin(label: number): boolean {
  return kindOf(label) === Kind.rw || kindOf(label) === Kind.reader;
}

/** Indexed by label. The entry is 1 if a search follows the edges with that label. */
export type EdgeFilter = Uint8Array;

export function edgesWhere(isFollowed: (kind: Kind, level: Level) => boolean): EdgeFilter {
  return new Uint8Array(256).map((_, label) => (isFollowed(kindOf(label), levelOf(label)) ? 1 : 0));
}

export const ALL_EDGES = edgesWhere(() => true);

/** For each order that a level may respect, the edges that hold at snapshot isolation and above. */
export const EDGES_UP_TO_ORDER: Readonly<Record<Order, EdgeFilter>> = {
  [Order.none]: edgesWhere((_, { order }) => order === Order.none),
  [Order.session]: edgesWhere((_, { order }) => order <= Order.session),
  [Order.realtime]: ALL_EDGES,
};
