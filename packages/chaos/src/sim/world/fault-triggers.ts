import type { Moment } from '../plan.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimulatedNode } from './simulated-node.ts';

/** What a fault waits for may not come in this run; then it happens at some time or other. */
const MAX_WAIT_MS = 5_000;

interface PendingTrigger {
  readonly moment: Moment;
  readonly begin: (here: SimulatedNode | null) => void;
}

/** Faults that wait until something is under way. */
export class FaultTriggers {
  readonly #scheduler: Scheduler;
  #waiting: PendingTrigger[] = [];

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Calls `begin` when `moment` comes, within what happens then. */
  wait(moment: Moment, begin: PendingTrigger['begin']): void {
    const waiting = { moment, begin };
    this.#waiting.push(waiting);
    this.#scheduler.schedule(MAX_WAIT_MS, () => {
      if (this.#take((one) => one === waiting)) begin(null);
    });
  }

  /** It is under way on `node`. Of several faults that wait for it, one happens. */
  fire(moment: Moment, node: SimulatedNode): void {
    if (this.#waiting.length === 0) return;
    this.#take((one) => one.moment === moment)?.begin(node);
  }

  /** Nothing more happens. */
  clear(): void {
    this.#waiting = [];
  }

  #take(isWanted: (one: PendingTrigger) => boolean): PendingTrigger | undefined {
    const position = this.#waiting.findIndex(isWanted);
    return position === -1 ? undefined : this.#waiting.splice(position, 1)[0];
  }
}
