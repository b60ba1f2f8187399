import type { Environment } from '../../environment/environment.ts';
import { TopologyWatch } from '../../environment/topology-watch.ts';
import type { Topology } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';

/**
 * Records each change in which nodes can reach each other, including changes within a fault, until the returned
 * function is called.
 */
export function recordTopology(environment: Environment, recorder: Recorder): () => void {
  let last = describe({ nodes: [], stopped: [], paused: [], cut: [] });
  const watch = new TopologyWatch(environment, () => {
    const nodes = environment.nodes.map(({ id }) => id);
    const topology = {
      nodes,
      stopped: nodes.filter((node) => watch.stopped.has(node)),
      paused: nodes.filter((node) => watch.paused.has(node)),
      cut: watch.cut.map(({ from, to }) => [from, to] as const),
    };
    const description = describe(topology);
    if (description !== last) recorder.note({ kind: 'topology', description, topology });
    last = description;
  });
  return watch.close;
}

function describe({ stopped, paused, cut }: Topology): string {
  const lists = Object.entries({ stopped, paused, cut: cut.map((link) => link.join('→')) });
  const parts = lists
    .filter(([, { length }]) => length > 0)
    .map(([name, list]) => `${name}: ${list.join(', ')}`);
  return parts.join('; ') || 'all nodes run and reach each other';
}
