// An outage is a time in which writes failed and none was taken, although a majority of the nodes could reach each other.
// Each change of the faults or of the topology gives the system a new start, since it may force another failover.
import type { FaultRecord, Topology } from '../history/event.ts';
import type { WriteOutcome } from '../history/writes.ts';
import { connectivityOf, type Connectivity } from './connectivity.ts';

/** This many writes through the connected nodes must fail before the system is said not to serve. */
export const ENOUGH_FAILURES = 3;
/** A shorter outage that the system ends by itself is not kept. */
const KEPT_NS = 1e9;

/** After this time without a failed write, the clients have stopped trying. */
const IDLE_NS = 10e9;

export interface Outage {
  readonly from: number;
  readonly to: number;
  /** The ids of the faults in force. */
  readonly faults: readonly string[];
  readonly connected: readonly string[];
  /** See {@link Outages.failedNodes}. */
  readonly failedNodes: number | undefined;
  /** Whether it lasted until the faults were healed. */
  readonly isUnrecovered: boolean;
}

export class Outages {
  /** Those that have ended. */
  readonly all: Outage[] = [];
  #topology: Topology | undefined;
  #connectivity: Connectivity = connectivityOf([], [], undefined);
  #faults: readonly string[] = [];
  /** The nodes that have been stopped since the last write was taken, and so may still be starting. */
  #restarted = new Set<string>();
  #from = 0;
  #failures = 0;
  #failedAt = 0;
  /** Set while the system answers with refusals, which a healthy one gives too. */
  #refusingSince: number | undefined;

  /** How many nodes are down, starting or cut off now. Undefined if none is, or if something else is wrong too. */
  get failedNodes(): number | undefined {
    const { nodes, connected, isClean } = this.#connectivity;
    const failed = nodes.length - connected.filter((node) => !this.#restarted.has(node)).length;
    return isClean && this.#faults.length > 0 && connected.length < nodes.length ? failed : undefined;
  }

  /** Call when a fault begins or ends, or with a new `topology`. */
  change(
    time: number,
    nodes: readonly string[],
    active: readonly FaultRecord[],
    topology = this.#topology,
  ): void {
    const [connectivity, faults] = [connectivityOf(nodes, active, topology), active.map(({ id }) => id)];
    this.#topology = topology;
    if (
      JSON.stringify([connectivity.connected, faults]) !==
      JSON.stringify([this.#connectivity.connected, this.#faults])
    )
      this.#end(
        time,
        this.failedNodes !== undefined && connectivity.connected.length === connectivity.nodes.length,
      );
    [this.#connectivity, this.#faults] = [connectivity, faults];
    for (const node of connectivity.stopped) this.#restarted.add(node);
  }

  /** Call when the clients begin or stop to write. */
  restart(time: number, nodes: readonly string[]): void {
    this.#end(time, false);
    if (this.#faults.length === 0) this.#connectivity = connectivityOf(nodes, [], this.#topology);
  }

  /** A write through `node` has ended. */
  add(time: number, node: string | undefined, outcome: WriteOutcome): void {
    const { nodes, connected, stopped } = this.#connectivity;
    if (outcome === 'taken') {
      this.#end(time, false);
      if (this.#restarted.size > stopped.length) this.#restarted = new Set(stopped);
    } else if (node === undefined || connected.includes(node) || !nodes.includes(node)) {
      if (outcome === 'failed') [this.#failures, this.#failedAt] = [this.#failures + 1, time];
      this.#refusingSince = outcome === 'failed' ? undefined : (this.#refusingSince ?? time);
    }
  }

  #end(time: number, isUnrecovered: boolean): void {
    const { nodes, connected } = this.#connectivity;
    const [from, to] = [
      this.#from,
      this.#refusingSince ?? (time - this.#failedAt > IDLE_NS ? this.#failedAt : time),
    ];
    const isKept = this.#failures >= ENOUGH_FAILURES && (isUnrecovered || to - from >= KEPT_NS);
    if (isKept && (2 * connected.length > nodes.length || this.failedNodes !== undefined))
      this.all.push({
        from,
        to,
        faults: this.#faults,
        connected,
        failedNodes: this.failedNodes,
        isUnrecovered,
      });
    [this.#from, this.#failures, this.#refusingSince] = [time, 0, undefined];
  }
}
