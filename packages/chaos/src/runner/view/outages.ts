// An outage is a time in which writes failed or hung and no write was accepted, although a majority of the nodes could
// reach each other. It is divided into periods, one for each state of the faults and the topology, since each change
// may force another failover.
//
// The nodes outside the largest group that is fully connected count as failed. So a cut link is one failure at most.
import type { FaultRecord, OperationEvent, Topology } from '../history/event.ts';
import type { RunStart } from '../history/run-notes.ts';
import type { WriteOutcome } from '../history/writes.ts';
import { connectivityOf, type Connectivity } from './connectivity.ts';

/** This many writes through the connected nodes must fail before the system is said not to serve. */
export const ENOUGH_FAILURES = 3;
/**
 * A write that has waited this long counts as failing. An outage that is shorter than this is not recorded if the
 * system ends it by itself.
 */
const HANGING_NS = 1e9;
/** After this time without a failed write, the clients have stopped trying. */
const IDLE_NS = 10e9;
/** A kill or a cut is recorded when it is ordered, so a write may still reach the node for this long. */
const ONSET_NS = 0.5e9;

export interface Period {
  readonly from: number;
  readonly to: number;
  /** The ids of the faults in force. */
  readonly faults: readonly string[];
  readonly hasMajority: boolean;
  /** The nodes that are down or cut off. */
  readonly absent: readonly string[];
  /** When a write was last accepted before the period. */
  readonly writtenAt: number;
  /** The number of writes that failed during the period, or were hanging at its end. */
  readonly failures: number;
  /** See {@link Outages.failedNodes}. */
  readonly failedNodes: number | undefined;
  /**
   * How many different nodes have failed since the last write was accepted. Undefined if something else was wrong too.
   */
  readonly failedSinceWrite: number | undefined;
  /** Whether it lasted until the faults were healed. */
  readonly isUnrecovered: boolean;
}

/** Consecutive periods without a gap. A period without a majority is never joined to others. */
export type Outage = readonly Period[];

export class Outages {
  readonly #ended: Outage[] = [];
  /** The writes under way, by process. */
  readonly #writes = new Map<number, OperationEvent>();
  #topology: Topology | undefined;
  #connectivity: Connectivity = connectivityOf([], [], undefined);
  #faults: readonly string[] = [];
  /** The nodes that have been stopped since the last write was accepted, and so may still be starting. */
  #restarted = new Set<string>();
  #failedSinceWrite: ReadonlySet<string> | undefined;
  /** The earlier periods of the present outage. */
  #periods: Period[] = [];
  /** When the absent nodes last changed. */
  #changedAt = 0;
  /** The nodes without which a write was accepted, and how many of them were absent at once. */
  readonly #spared = { nodes: new Set<string>(), most: 0 };
  #writtenAt = 0;
  #from = 0;
  #failures = 0;
  /** When the first of the outage's failed writes began, and when the last ended. */
  #failed = { from: Infinity, to: -Infinity };
  /** Set while the system answers with refusals, which a healthy system gives too. */
  #refusingSince: number | undefined;

  /** How many nodes are down, starting or cut off now. Undefined if none is, or if something else is wrong too. */
  get failedNodes(): number | undefined {
    const { nodes, connected, isClean } = this.#connectivity;
    const failed = nodes.length - connected.filter((node) => !this.#restarted.has(node)).length;
    return isClean && this.#faults.length > 0 && connected.length < nodes.length ? failed : undefined;
  }

  /** Whether the system has accepted a write without each of these nodes, and without that many nodes at once. */
  hasServedWithout(nodes: readonly string[]): boolean {
    return nodes.length <= this.#spared.most && nodes.every((node) => this.#spared.nodes.has(node));
  }

  /** All outages, including an outage that is still going on at `time`. */
  until(time: number): Outage[] {
    return [...this.#ended, ...this.#present(time, false)];
  }

  /** Call when a fault begins or ends, or with a new `topology`. */
  change(
    time: number,
    run: RunStart | undefined,
    active: readonly FaultRecord[],
    topology = this.#topology,
  ): void {
    const [connectivity, faults] = [connectivityIn(run, active, topology), active.map(({ id }) => id)];
    this.#topology = topology;
    if (absentIn(connectivity).join() !== absentIn(this.#connectivity).join()) this.#changedAt = time;
    if (
      JSON.stringify([connectivity.connected, faults]) !==
      JSON.stringify([this.#connectivity.connected, this.#faults])
    ) {
      const isUnrecovered =
        this.failedNodes !== undefined && connectivity.connected.length === connectivity.nodes.length;
      const isFailing = time - this.#failed.to <= IDLE_NS || this.#hanging(time).length > 0;
      if (isFailing && hasMajority(connectivity) && hasMajority(this.#connectivity)) {
        this.#periods.push(this.#period(time, isUnrecovered));
        [this.#from, this.#failures] = [time, 0];
      } else this.#end(time, isUnrecovered);
    }
    [this.#connectivity, this.#faults] = [connectivity, faults];
    for (const node of connectivity.stopped) this.#restarted.add(node);
    if (this.#failedSinceWrite !== undefined) this.#noteFailed(this.#failedSinceWrite);
  }

  /** Call when the clients start or stop writing. */
  restart(time: number, run: RunStart | undefined): void {
    this.#end(time, false);
    this.#writes.clear();
    if (this.#faults.length === 0) this.#connectivity = connectivityIn(run, [], this.#topology);
  }

  begin(write: OperationEvent): void {
    this.#writes.set(write.process, write);
  }

  /** The write has ended at `time`. */
  add(write: OperationEvent, time: number, outcome: WriteOutcome): void {
    if (outcome === 'taken') {
      this.#end(time, false);
      const { stopped } = this.#connectivity;
      if (this.#restarted.size > stopped.length) this.#restarted = new Set(stopped);
      this.#noteFailed([]);
      this.#writtenAt = time;
      if (write.time > this.#changedAt + ONSET_NS) this.#noteServed(absentIn(this.#connectivity));
    } else if (this.#isConnected(write)) {
      this.#refusingSince = outcome === 'failed' ? undefined : (this.#refusingSince ?? time);
      if (outcome === 'failed') {
        this.#failures++;
        this.#failed = { from: Math.min(this.#failed.from, write.time), to: time };
      }
    }
    this.#writes.delete(write.process);
  }

  #noteFailed(earlier: Iterable<string>): void {
    const failed = new Set([...earlier, ...absentIn(this.#connectivity)]);
    this.#failedSinceWrite = this.#connectivity.isClean ? failed : undefined;
  }

  #noteServed(absent: readonly string[]): void {
    for (const node of absent) this.#spared.nodes.add(node);
    this.#spared.most = Math.max(this.#spared.most, absent.length);
  }

  #isConnected({ node }: OperationEvent): boolean {
    const { nodes, witnesses } = this.#connectivity;
    return node === undefined || witnesses.includes(node) || !nodes.includes(node);
  }

  #hanging(time: number): OperationEvent[] {
    return [...this.#writes.values()].filter(
      (one) => time - one.time >= HANGING_NS && this.#isConnected(one),
    );
  }

  #period(to: number, isUnrecovered: boolean): Period {
    return {
      from: this.#from,
      to,
      faults: this.#faults,
      hasMajority: hasMajority(this.#connectivity),
      absent: absentIn(this.#connectivity),
      writtenAt: this.#writtenAt,
      failures: this.#failures + this.#hanging(to).length,
      failedNodes: this.failedNodes,
      failedSinceWrite: this.#failedSinceWrite?.size,
      isUnrecovered,
    };
  }

  /** The current outage, if there is one. The times at its start and end in which no write failed are trimmed off. */
  #present(time: number, isUnrecovered: boolean): Outage[] {
    if (!isUnrecovered && this.#periods.length === 0 && time - this.#from < HANGING_NS) return [];
    const hanging = this.#hanging(time);
    const from = Math.min(this.#failed.from, ...hanging.map((write) => write.time));
    const isIdle = hanging.length === 0 && time - this.#failed.to > IDLE_NS;
    const to = this.#refusingSince ?? (isIdle ? this.#failed.to : time);
    const periods = [...this.#periods, this.#period(time, isUnrecovered)]
      .map((period) => ({ ...period, from: Math.max(from, period.from), to: Math.min(to, period.to) }))
      .filter((period) => period.from <= period.to);
    return periods.length > 0 ? [periods] : [];
  }

  #end(time: number, isUnrecovered: boolean): void {
    this.#ended.push(...this.#present(time, isUnrecovered));
    [this.#periods, this.#from, this.#failures, this.#refusingSince] = [[], time, 0, undefined];
    this.#failed = { from: Infinity, to: -Infinity };
  }
}

function connectivityIn(
  run: RunStart | undefined,
  active: readonly FaultRecord[],
  topology: Topology | undefined,
): Connectivity {
  const connectivity = connectivityOf(run?.nodes ?? [], active, topology);
  const { connected, isClean, isCutPartly } = connectivity;
  // Without a majority, as in an application of two services, there may be no witness.
  const witnesses =
    run?.demandsService === true && hasMajority(connectivity) ? connectivity.witnesses : connected;
  return { ...connectivity, witnesses, isClean: isClean && (run?.demandsService === true || !isCutPartly) };
}

function absentIn({ nodes, connected }: Connectivity): string[] {
  return nodes.filter((node) => !connected.includes(node));
}

function hasMajority({ nodes, connected }: Connectivity): boolean {
  return 2 * connected.length > nodes.length;
}
