import type { CompletedOperation } from '../history/completed-operation.ts';
import type { FaultRecord, HistoryEvent } from '../history/event.ts';
import { hasEffect } from '../history/fault-record.ts';

const REFUSED = /ECONNREFUSED|connection refused/i;
/** A refusal comes at once. An operation that took longer may have made an earlier attempt that reached a node. */
const REFUSAL_NS = 250e6;

/**
 * Finds the operations of unknown outcome that certainly never reached the system, and so cannot explain a loss. An
 * error alone does not show that: an operation of several requests may be refused after its first one took effect.
 */
export class Unreached {
  /** For each fault, the nodes that it has killed and the time of the kill. */
  readonly #kills = new Map<string, { readonly nodes: readonly string[]; readonly since: number }>();
  /** The processes whose last operation was refused. */
  readonly #refused = new Set<number>();

  observe(event: HistoryEvent): void {
    if (event.process !== 'nemesis') return;
    const { id, nodes, status } = event.value as FaultRecord;
    if (event.f === 'stop') this.#kills.delete(id);
    if (event.f === 'start' && hasEffect(event.value, 'stops') && status !== 'skipped')
      this.#kills.set(id, { nodes, since: event.time });
  }

  /** Must be called for every operation as it completes. `mayBeDead`: set by a caller that does not observe faults. */
  isUnreached(
    { process, node = '', time, endTime, error = '' }: CompletedOperation,
    mayBeDead: boolean,
  ): boolean {
    const followsRefusal = this.#refused.delete(process);
    if (!REFUSED.test(error)) return false;
    this.#refused.add(process);
    return endTime - time < REFUSAL_NS && (followsRefusal || mayBeDead || this.#wasDead(node, time));
  }

  #wasDead(node: string, time: number): boolean {
    return [...this.#kills.values()].some(({ nodes, since }) => since <= time && nodes.includes(node));
  }
}
