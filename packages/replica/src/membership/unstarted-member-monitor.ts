import type { Clock, Configuration, NodeId, RaftNode } from '@seaworthy/core';

import { Poll } from '../util/poll.ts';
import { roleOfUnstarted } from './member-id.ts';
import { parsePeerInfo, unlessRefused, type Change, type PeerRequest } from './peer-requests.ts';

export interface UnstartedMemberMonitorOptions {
  readonly node: Pick<RaftNode<unknown>, 'status' | 'subscribe'>;
  readonly identity: () => string;
  readonly clock: Clock;
  readonly send: (address: string, request: PeerRequest) => Promise<unknown>;
  readonly execute: (change: Change) => Promise<unknown>;
}

const PERIOD_MS = 1000;

/**
 * Runs on the leader. It polls the address of each member that was added before its node started, and admits the node
 * once it is running.
 */
export class UnstartedMemberMonitor {
  readonly #options: UnstartedMemberMonitorOptions;
  readonly #poll: Poll;
  /** Members with a poll or an admission in progress. */
  readonly #busy = new Set<NodeId>();

  constructor(options: UnstartedMemberMonitorOptions) {
    this.#options = options;
    this.#poll = new Poll(options.clock, PERIOD_MS, () => this.#check()).follow(options.node);
  }

  stop(): void {
    this.#poll.stop();
  }

  #check(): boolean {
    const { role, configuration } = this.#options.node.status();
    if (role !== 'leader') return false;
    const unstarted = configuration.learners.filter((id) => roleOfUnstarted(id) !== null);
    for (const id of unstarted) {
      if (this.#busy.has(id)) continue;
      this.#busy.add(id);
      this.#adopt(id, configuration)
        // The node is not up yet, or another change is in progress.
        .catch(() => undefined)
        .finally(() => this.#busy.delete(id));
    }
    return unstarted.length > 0;
  }

  async #adopt(id: NodeId, { addresses }: Configuration): Promise<void> {
    const { send, identity, execute } = this.#options;
    const address = addresses[id];
    const role = roleOfUnstarted(id);
    if (address === undefined || role === null) return;
    const { place: memberIdentity, party } = parsePeerInfo(
      unlessRefused(await send(address, { ask: 'who' })),
    );
    // The node has already joined on its own, under another address, so the placeholder can be removed.
    if (memberIdentity?.identity === identity()) await execute({ type: 'remove', id });
    else if (memberIdentity === null && party === null)
      await execute({ type: 'add', address, role, replaces: id });
  }
}
