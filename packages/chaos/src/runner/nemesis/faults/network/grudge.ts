import type { Link } from '../../../environment/environment.ts';

/** Both directions between each node of `left` and each node of `right`. */
export function between(left: readonly string[], right: readonly string[]): Link[] {
  return left.flatMap((a) =>
    right.flatMap((b) => [
      { from: a, to: b },
      { from: b, to: a },
    ]),
  );
}

/** Partitions `group` from all other nodes. */
export function isolate(nodes: readonly string[], group: readonly string[]): Link[] {
  return between(
    group,
    nodes.filter((node) => !group.includes(node)),
  );
}

/** Separates the first half of `order`, rounded down, from the rest, which is a majority. */
export function halves(order: readonly string[]): Link[] {
  return isolate(order, order.slice(0, Math.floor(order.length / 2)));
}

/** `deaf`: the node can send but not receive. `mute`: it can receive but not send. */
export type OneWay = 'deaf' | 'mute';

export function oneWay(nodes: readonly string[], node: string, way: OneWay): Link[] {
  const others = nodes.filter((other) => other !== node);
  return others.map((other) => (way === 'deaf' ? { from: other, to: node } : { from: node, to: other }));
}

/**
 * Every node sees a majority, itself included, and no two nodes see the same majority. The nodes form a ring, and each
 * sees only its nearest neighbours. With three nodes, which are all neighbours, only the middle node sees both others.
 * Needs at least three nodes.
 */
export function majoritiesRing(order: readonly string[]): Link[] {
  const size = order.length;
  if (size === 3) return between(order.slice(0, 1), order.slice(2));
  // A node needs floor(size / 2) other nodes for a majority, and sees equally many on its left and on its right.
  const reach = Math.ceil(Math.floor(size / 2) / 2);
  return order.flatMap((from, i) =>
    order
      .filter((_, j) => Math.min((i - j + size) % size, (j - i + size) % size) > reach)
      .map((to) => ({ from, to })),
  );
}
