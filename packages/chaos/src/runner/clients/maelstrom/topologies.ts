/** Whether the nodes at the positions `a` and `b` are neighbours. `a` is less than `b`. */
type AreNeighbours = (a: number, b: number, count: number) => boolean;

function tree(children: number): AreNeighbours {
  return (a, b) => Math.floor((b - 1) / children) === a;
}

const TOPOLOGIES = {
  grid: (a, b, count) => {
    const width = Math.ceil(Math.sqrt(count));
    return b - a === width || (b - a === 1 && b % width !== 0);
  },
  line: (a, b) => b - a === 1,
  total: () => true,
  tree: tree(2),
  tree2: tree(2),
  tree3: tree(3),
  tree4: tree(4),
} satisfies Record<string, AreNeighbours>;

export type Topology = keyof typeof TOPOLOGIES;
export const TOPOLOGY_NAMES = Object.keys(TOPOLOGIES) as [Topology, ...Topology[]];

/** The neighbours that are suggested to each node. A node may still send messages to any other node. */
export function neighboursIn(topology: Topology, nodes: readonly string[]): Record<string, string[]> {
  const areNeighbours: AreNeighbours = TOPOLOGIES[topology];
  return Object.fromEntries(
    nodes.map((node, a) => [
      node,
      nodes.filter((_, b) => a !== b && areNeighbours(Math.min(a, b), Math.max(a, b), nodes.length)),
    ]),
  );
}
