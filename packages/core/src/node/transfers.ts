import type { NodeId } from '../raft/types.ts';
import type { NodeEvent } from './types.ts';

/**
 * The callers that wait for a leadership transfer to end. Only one transfer runs at a time, so a transfer to another
 * node ends the wait for the previous transfer.
 */
export class Transfers {
  readonly #emit: (event: NodeEvent) => void;
  #to: NodeId | null = null;
  #waiting: (() => void)[] = [];

  constructor(emit: (event: NodeEvent) => void) {
    this.#emit = emit;
  }

  /** Waits for the end of the hand-over to `to`, which is under way. */
  wait(to: NodeId): Promise<void> {
    if (this.#to !== to) this.#emit({ type: 'transfer-started', to });
    this.#to = to;
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /**
   * Reports that the transfer in progress has ended. No event is emitted for a transfer that was refused and so never
   * began.
   */
  ended(): void {
    if (this.#to === null) return;
    this.#to = null;
    this.#emit({ type: 'transfer-ended' });
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
