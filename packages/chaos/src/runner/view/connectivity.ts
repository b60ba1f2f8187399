// Who can reach whom at one moment.
import { removesNodes, type Effect } from '../history/effects.ts';
import type { FaultRecord, Topology } from '../history/event.ts';
import { effectsOf } from '../history/fault-record.ts';

export interface Connectivity {
  readonly nodes: readonly string[];
  /** The largest group of running nodes that all reach each other. */
  readonly connected: readonly string[];
  /** The nodes whose process has ended. */
  readonly stopped: readonly string[];
  /**
   * The connected nodes that belong to every such group. Either end of a cut link may be the one that has lost its
   * leader, so only the writes through these nodes show whether the system serves.
   */
  readonly witnesses: readonly string[];
  /** Whether nothing is wrong except that nodes are down and links are cut. */
  readonly isClean: boolean;
  /** Whether a node outside the group has kept a link to it, in either direction. */
  readonly isCutPartly: boolean;
}

/** If a fault has only these effects, the topology shows everything that the fault does to the service. */
const OF_TOPOLOGY: readonly Effect[] = [
  'cuts-links',
  'pauses',
  'restarts',
  'restarts-in-turn',
  'changes-version',
  'loses-unsynced-data',
  'interrupts-recovery',
  'leaves-bare-majority',
];

/**
 * `topology` shows only what the runner did through the environment. The faults are needed too, because a fault that
 * declares that it disables its nodes may have done so by other means, and because older histories have no topology.
 */
export function connectivityOf(
  runNodes: readonly string[],
  faults: readonly FaultRecord[],
  topology: Topology | undefined,
): Connectivity {
  const { nodes = runNodes, stopped = [], paused = [], cut = [] } = topology ?? {};
  // Ignore sequences, because a sequence lists all nodes that it might hit.
  const removing = faults.filter(
    (fault) => removesNodes(effectsOf(fault)) && !effectsOf(fault).includes('interrupts-recovery'),
  );
  const isShown = (fault: FaultRecord): boolean =>
    topology !== undefined &&
    effectsOf(fault).length > 0 &&
    effectsOf(fault).every((effect) => OF_TOPOLOGY.includes(effect));
  const absent = [...stopped, ...paused, ...removing.flatMap((fault) => fault.nodes)];
  const present = nodes.filter((node) => !absent.includes(node));
  const links = new Set(cut.map((link) => link.join('>')));
  const cuts = (a: string, b: string): number =>
    Number(links.has(`${a}>${b}`)) + Number(links.has(`${b}>${a}`));
  const groupOf = (first: string): string[] =>
    present.reduce(
      (group, node) =>
        node !== first && group.every((one) => cuts(one, node) === 0) ? [...group, node] : group,
      [first],
    );
  const groups = present.map(groupOf).sort((a, b) => b.length - a.length);
  const [connected = []] = groups;
  const largest = groups.filter(({ length }) => length === connected.length);
  // `tolerates` was declared for the cluster's initial size. So if the connected nodes are not a majority, the members
  // that were removed count as failed.
  const lacking = 2 * connected.length > nodes.length ? 0 : Math.max(0, runNodes.length - nodes.length);
  return {
    nodes: [...nodes, ...runNodes.filter((node) => !nodes.includes(node)).slice(0, lacking)],
    connected: connected.sort(),
    stopped,
    witnesses: connected.filter((node) => largest.every((group) => group.includes(node))),
    isClean: faults.every((fault) => removing.includes(fault) || isShown(fault)),
    isCutPartly: present.some(
      (node) => !connected.includes(node) && connected.some((one) => cuts(one, node) < 2),
    ),
  };
}
