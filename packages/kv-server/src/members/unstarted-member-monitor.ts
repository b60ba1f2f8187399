import type { Cancel, Clock, Configuration, NodeId, RaftNode } from '@seaworthy/core';

import { every } from '../util/every.ts';
import { roleOfUnstarted } from './member-id.ts';
import { parseWho, unlessRefused, type Change, type Question } from './peer-requests.ts';

export interface AwaitedOptions {
  readonly node: Pick<RaftNode<unknown>, 'status'>;
  readonly identity: () => string;
  readonly clock: Clock;
  readonly ask: (address: string, question: Question) => Promise<unknown>;
  readonly carryOut: (change: Change) => Promise<unknown>;
}

const PERIOD_MS = 1000;

/** A leader's care for members that were added before their nodes were started: it takes each node in when it is there. */
export class Awaited {
  readonly #options: AwaitedOptions;
  readonly #cancel: Cancel;
  /** Members that are being seen to. */
  readonly #busy = new Set<NodeId>();

  constructor(options: AwaitedOptions) {
    this.#options = options;
    this.#cancel = every(options.clock, PERIOD_MS, () => this.#look());
  }

  stop(): void {
    this.#cancel();
  }

  #look(): void {
    const { role, configuration } = this.#options.node.status();
    if (role !== 'leader') return;
    for (const id of configuration.learners) {
      if (roleOfUnstarted(id) === null || this.#busy.has(id)) continue;
      this.#busy.add(id);
      this.#seeTo(id, configuration)
        // Nobody is there yet, or another change is under way.
        .catch(() => undefined)
        .finally(() => this.#busy.delete(id));
    }
  }

  async #seeTo(id: NodeId, { addresses }: Configuration): Promise<void> {
    const { ask, identity, carryOut } = this.#options;
    const address = addresses[id];
    const role = roleOfUnstarted(id);
    if (address === undefined || role === null) return;
    const { place, party } = parseWho(unlessRefused(await ask(address, { ask: 'who' })));
    // It has found its way by itself, and called itself by another address.
    if (place?.identity === identity()) await carryOut({ type: 'remove', id });
    else if (place === null && party === null) await carryOut({ type: 'add', address, role, replaces: id });
  }
}
