import { Order } from '../levels.ts';
import type { Base, Level } from '../levels.ts';

/** The kinds of edges. */
export const Kind = {
  ww: 0,
  wr: 1,
  rw: 2,
  /**
   * An `rw` edge whose source writes the key too. From snapshot isolation up two writers of a key do not overlap, so it
   * counts as `ww`.
   */
  conflict: 3,
  /** From a reader to the extra node of the version that it read. The `rw` edges start there. */
  reader: 4,
  process: 5,
  /** To, between or from the extra nodes that stand for points in time. */
  realtime: 6,
  /** From the begin of a transaction to its commit, where these are two nodes. */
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

/** Whether an edge starts at the begin of its transaction, and not at its commit. */
export function leavesBegin(label: number): boolean {
  return kindOf(label) === Kind.rw || kindOf(label) === Kind.reader;
}

/** By label: 1 for the edges that a pass follows. */
export type EdgeFilter = Uint8Array;

export function edgesWhere(isFollowed: (kind: Kind, level: Level) => boolean): EdgeFilter {
  return new Uint8Array(256).map((_, label) => (isFollowed(kindOf(label), levelOf(label)) ? 1 : 0));
}

export const ALL_EDGES = edgesWhere(() => true);

/** The edges that hold from snapshot isolation up, for each order that such a level may respect. */
export const EDGES_UP_TO_ORDER: Readonly<Record<Order, EdgeFilter>> = {
  [Order.none]: edgesWhere((_, { order }) => order === Order.none),
  [Order.session]: edgesWhere((_, { order }) => order <= Order.session),
  [Order.realtime]: ALL_EDGES,
};
