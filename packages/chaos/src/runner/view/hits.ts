// Records what the steps of a fault did to each node. A sequence lists all nodes that it might hit, so only the
// topology shows which nodes it did hit.
import type { Effect } from '../history/effects.ts';
import type { Topology } from '../history/event.ts';
import { connectivityOf } from './connectivity.ts';
import type { FaultWindow } from './fault-windows.ts';

type Hit = Omit<FaultWindow, 'to'> & { to: number | null };

export class Hits {
  /** Each hit has the id of its fault. */
  readonly all: Hit[] = [];
  readonly #open = new Map<string, Hit>();

  change(time: number, topology: Topology, active: readonly FaultWindow[]): void {
    const present = new Map(
      active
        .flatMap((fault) => hitsOf(fault, topology))
        .map((hit) => [JSON.stringify([hit.effects, hit.nodes]), hit]),
    );
    for (const [key, hit] of this.#open)
      if (!present.has(key)) {
        hit.to = time;
        this.#open.delete(key);
      }
    for (const [key, hit] of present)
      if (!this.#open.has(key)) {
        this.all.push({ ...hit, from: time });
        this.#open.set(key, this.all.at(-1) as Hit);
      }
  }
}

function hitsOf(fault: FaultWindow, topology: Topology): Hit[] {
  const { nodes, stopped, paused, cut } = topology;
  const { effects = [] } = fault;
  const hit = (effect: Effect, some: readonly string[]): Hit => ({
    ...fault,
    status: 'installed',
    effects: [effect],
    nodes: some,
    reach: 'node',
  });
  const { connected } = connectivityOf(nodes, [], { ...topology, stopped: [], paused: [] });
  const isCut = (a: string, b: string): boolean => cut.some(([from, to]) => from === a && to === b);
  const isolations = nodes
    .filter((node) => connected.every((other) => isCut(node, other) && isCut(other, node)))
    .map((node) => hit('isolates', [node]));
  if (effects.includes('restarts-in-turn')) return stopped.map((node) => hit('shuts-down', [node]));
  if (!effects.includes('interrupts-recovery')) return effects.includes('cuts-links') ? isolations : [];
  const others = [
    hit('stops', stopped),
    hit('pauses', paused),
    hit('loses-unsynced-data', effects.includes('loses-unsynced-data') ? stopped : []),
  ];
  return [...isolations, ...others.filter((one) => one.nodes.length > 0)];
}
