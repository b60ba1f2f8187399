import type { Moment } from '../plan.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimulatedNode } from './simulated-node.ts';

/** A trigger point may never be reached in a run; the fault then begins after this time anyway. */
const MAX_WAIT_MS = 5_000;

interface PendingTrigger {
  readonly moment: Moment;
  readonly begin: (here: SimulatedNode | null) => void;
}

/** Faults that wait until a node reaches a trigger point. */
export class FaultTriggers {
  readonly #scheduler: Scheduler;
  #waiting: PendingTrigger[] = [];

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Calls `begin` synchronously when a node reaches `moment`, or with null after the timeout. */
  wait(moment: Moment, begin: PendingTrigger['begin']): void {
    const waiting = { moment, begin };
    this.#waiting.push(waiting);
    this.#scheduler.schedule(MAX_WAIT_MS, () => {
      if (this.#take((one) => one === waiting)) begin(null);
    });
  }

  /** Called when `node` has reached `moment`. Starts the first fault that is waiting for that trigger point. */
  fire(moment: Moment, node: SimulatedNode): void {
    if (this.#waiting.length === 0) return;
    this.#take((one) => one.moment === moment)?.begin(node);
  }

  /** Drops all waiting faults. */
  clear(): void {
    this.#waiting = [];
  }

  #take(isWanted: (one: PendingTrigger) => boolean): PendingTrigger | undefined {
    const position = this.#waiting.findIndex(isWanted);
    return position === -1 ? undefined : this.#waiting.splice(position, 1)[0];
  }
}
