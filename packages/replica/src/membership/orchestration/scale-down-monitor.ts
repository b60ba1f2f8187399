import type { Cancel, Clock, NodeId, RaftNode } from '@seaworthy/core';

import { every } from '../../util/every.ts';
import type { Change } from '../peer-requests.ts';
import { surplusOf, type Orchestrator } from './orchestrator.ts';

export interface ScaleDownMonitorOptions {
  /** Null while Raft does not run. */
  readonly node: () => Pick<RaftNode<unknown>, 'status'> | null;
  readonly orchestrator: Orchestrator;
  readonly clock: Clock;
  readonly execute: (change: Change) => Promise<unknown>;
  readonly onProgress: (what: string) => void;
}

const PERIOD_MS = 1000;

/**
 * Runs on the leader, and removes the members that were scaled away and do not respond. A member that still runs
 * removes itself once it has drained its clients; see `Departure`.
 */
export class ScaleDownMonitor {
  readonly #options: ScaleDownMonitorOptions;
  readonly #cancel: Cancel;
  #isChecking = false;
  #lastFailure = '';

  constructor(options: ScaleDownMonitorOptions) {
    this.#options = options;
    this.#cancel = every(options.clock, PERIOD_MS, () => void this.#check());
  }

  stop(): void {
    this.#cancel();
  }

  async #check(): Promise<void> {
    const { orchestrator, execute, onProgress } = this.#options;
    if (this.#isChecking || this.#unresponsive().length === 0) return;
    this.#isChecking = true;
    try {
      const wanted = await orchestrator.wanted();
      // Remove only one member for each answer from the orchestrator. By the time of a second removal, the orchestrator
      // may want that node again.
      const [id] = surplusOf(this.#unresponsive(), wanted, orchestrator);
      if (id !== undefined) {
        await execute({ type: 'remove', id });
        onProgress(`has removed ${id}, which was scaled away`);
      }
      this.#lastFailure = '';
    } catch (error) {
      const failure = error instanceof Error ? error.message : String(error);
      if (failure !== this.#lastFailure)
        onProgress(`cannot remove members that were scaled away: ${failure}`);
      this.#lastFailure = failure;
    } finally {
      this.#isChecking = false;
    }
  }

  #unresponsive(): readonly NodeId[] {
    const status = this.#options.node()?.status();
    if (status?.role !== 'leader') return [];
    return status.peers.filter((peer) => !peer.recentlyActive).map(({ id }) => id);
  }
}
