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
   * Whether every other node is either down or cut off from that group in both directions, and nothing else is wrong.
   */
  readonly isClean: boolean;
}

/** If a fault has only these effects, the topology shows everything that the fault does to the service. */
const OF_TOPOLOGY: readonly Effect[] = [
  'cuts-links',
  'pauses',
  'restarts',
  'restarts-in-turn',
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
  const connected = present.map(groupOf).sort((a, b) => b.length - a.length)[0] ?? [];
  // `tolerates` was declared for the cluster's initial size. So if the connected nodes are not a majority, the members
  // that were removed count as failed.
  const lacking = 2 * connected.length > nodes.length ? 0 : Math.max(0, runNodes.length - nodes.length);
  return {
    nodes: [...nodes, ...runNodes.filter((node) => !nodes.includes(node)).slice(0, lacking)],
    connected: connected.sort(),
    stopped,
    isClean:
      faults.every((fault) => removing.includes(fault) || isShown(fault)) &&
      present.every((node) => connected.includes(node) || connected.every((one) => cuts(one, node) === 2)),
  };
}
