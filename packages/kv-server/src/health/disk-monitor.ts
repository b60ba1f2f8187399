import type { Cancel, Clock, NodeId } from '@seaworthy/core';
import { z } from 'zod';

import type { PeerHooks, PeerNetwork } from '../members/peers.ts';
import type { OpenStorage, Warning } from '../server/server-options.ts';
import type { KvNode } from '../service/kv-node.ts';
import { every } from '../util/every.ts';

/** What a node tells of its disk. */
const disk = z.object({
  /** Whether there is no space, or no descriptor, for more of the log. */
  isFull: z.boolean(),
  /** How long it takes lately to make a write durable. */
  syncMs: z.number().min(0),
});

export type Disk = Readonly<z.infer<typeof disk>>;

/** Nothing is open yet. */
export const UNKNOWN_DISK: Disk = { isFull: true, syncMs: 0 };

const QUESTION = 'disk';
const LOOK_MS = 1_000;
/** A disk is slow that takes so long, and so many times as long as that of another. */
const SLOW_MS = 200;
const TIMES_SLOWER = 5;
/** Looks in a row at which it must be slow: a single sync may take long for many reasons. */
const SLOW_LOOKS = 5;
/** So long passes until others are asked again, after one took over or nobody could. */
const PAUSE_LOOKS = { heir: 5, nobody: 30 };

export function diskOf(storage: OpenStorage): Disk {
  return { isFull: storage.logStore.isSpaceLow?.() ?? false, syncMs: storage.syncMs?.() ?? 0 };
}

/** Lets other nodes ask for the disk of this one. */
export function tellingOfDisk({ facts, judge, onObjection, answer }: PeerHooks, look: () => Disk): PeerHooks {
  return {
    facts,
    judge,
    onObjection,
    answer: async (question, from) => {
      const isForDisk = typeof question === 'object' && question !== null && 'ask' in question;
      return isForDisk && question.ask === QUESTION ? look() : await answer(question, from);
    },
  };
}

export interface DiskWatchOptions {
  readonly clock: Clock;
  readonly node: KvNode;
  readonly network: Pick<PeerNetwork, 'ask' | 'addressOf'>;
  readonly look: () => Disk;
  readonly onWarning: (warning: Warning) => void;
}

/** Makes a leader whose disk is full, or has become slow, hand over to a node that is better off. */
export class DiskWatch {
  readonly #options: DiskWatchOptions;
  readonly #cancel: Cancel;
  #slowLooks = 0;
  #pause = 0;

  constructor(options: DiskWatchOptions) {
    this.#options = options;
    this.#cancel = every(options.clock, LOOK_MS, () => this.#look());
  }

  stop(): void {
    this.#cancel();
  }

  #look(): void {
    const { node, look } = this.#options;
    if (this.#pause > 0) this.#pause--;
    const own = look();
    this.#slowLooks = own.syncMs >= SLOW_MS ? this.#slowLooks + 1 : 0;
    const isPoor = own.isFull || this.#slowLooks >= SLOW_LOOKS;
    if (!isPoor || this.#pause > 0 || node.status().role !== 'leader') return;
    this.#pause = PAUSE_LOOKS.nobody;
    void this.#handOver(own);
  }

  async #handOver(own: Disk): Promise<void> {
    const { node, onWarning } = this.#options;
    const what = own.isFull ? 'has no space for the log' : `takes ${Math.round(own.syncMs)} ms per write`;
    const heir = await this.#findHeir(own);
    const then = heir === null ? 'no other node has a better one' : `transferring leadership to ${heir}`;
    onWarning({
      component: 'storage',
      code: 'poor_leader',
      message: `the disk of this leader ${what}: ${then}`,
    });
    if (heir === null) return;
    this.#pause = PAUSE_LOOKS.heir;
    await node.transferLeadership(heir);
  }

  async #findHeir(own: Disk): Promise<NodeId | null> {
    const { voters, peers } = this.#options.node.status();
    const heirs = peers.filter(({ id, recentlyActive }) => recentlyActive && voters.includes(id));
    const asked = await Promise.all(heirs.map(async ({ id }) => ({ id, disk: await this.#ask(id) })));
    const better = asked.filter(
      ({ disk: its }) =>
        its !== null && !its.isFull && (own.isFull || its.syncMs * TIMES_SLOWER <= own.syncMs),
    );
    const [best] = better.sort((a, b) => (a.disk?.syncMs ?? 0) - (b.disk?.syncMs ?? 0));
    return best?.id ?? null;
  }

  /** Null where it does not answer, or belongs to a release that does not tell. */
  async #ask(id: NodeId): Promise<Disk | null> {
    const { network } = this.#options;
    const address = network.addressOf(id);
    if (address === null) return null;
    try {
      return disk.parse(await network.ask(address, { ask: QUESTION }));
    } catch {
      return null;
    }
  }
}
