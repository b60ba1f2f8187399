import type { Cancel, Clock, LogStore, NodeId } from '@seaworthy/core';
import { z } from 'zod';

import type { PeerHooks, PeerNetwork } from '../members/peers.ts';
import type { KvNode } from '../service/kv-node.ts';
import { every } from '../util/every.ts';
import type { Warning } from '../util/warning.ts';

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

const DISK_REQUEST = 'disk';
const CHECK_MS = 1_000;
/** A disk is slow that takes so long, and so many times as long as that of another. */
const SLOW_MS = 200;
const TIMES_SLOWER = 5;
/** Looks in a row at which it must be slow: a single sync may take long for many reasons. */
const SLOW_CHECKS = 5;
/** So long passes until others are asked again, after one took over or nobody could. */
const PAUSE_CHECKS = { transferee: 5, nobody: 30 };

export function diskOf(storage: { readonly logStore: LogStore; syncMs?(): number }): Disk {
  return { isFull: storage.logStore.isSpaceLow?.() ?? false, syncMs: storage.syncMs?.() ?? 0 };
}

/** Lets other nodes ask for the disk of this one. */
export function withDiskReport(
  { facts, judge, onObjection, answer }: PeerHooks,
  readDisk: () => Disk,
): PeerHooks {
  return {
    facts,
    judge,
    onObjection,
    answer: async (question, from) => {
      const isForDisk = typeof question === 'object' && question !== null && 'ask' in question;
      return isForDisk && question.ask === DISK_REQUEST ? readDisk() : await answer(question, from);
    },
  };
}

export interface DiskMonitorOptions {
  readonly clock: Clock;
  readonly node: KvNode;
  readonly network: Pick<PeerNetwork, 'ask' | 'addressOf'>;
  readonly readDisk: () => Disk;
  readonly onWarning: (warning: Warning) => void;
}

/** Makes a leader whose disk is full, or has become slow, hand over to a node that is better off. */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  readonly #cancel: Cancel;
  #slowChecks = 0;
  #pause = 0;

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
    this.#cancel = every(options.clock, CHECK_MS, () => this.#check());
  }

  stop(): void {
    this.#cancel();
  }

  #check(): void {
    const { node, readDisk } = this.#options;
    if (this.#pause > 0) this.#pause--;
    const own = readDisk();
    this.#slowChecks = own.syncMs >= SLOW_MS ? this.#slowChecks + 1 : 0;
    const isPoor = own.isFull || this.#slowChecks >= SLOW_CHECKS;
    if (!isPoor || this.#pause > 0 || node.status().role !== 'leader') return;
    this.#pause = PAUSE_CHECKS.nobody;
    void this.#handOver(own);
  }

  async #handOver(own: Disk): Promise<void> {
    const { node, onWarning } = this.#options;
    const what = own.isFull ? 'has no space for the log' : `takes ${Math.round(own.syncMs)} ms per write`;
    const transferee = await this.#findTransferee(own);
    const then =
      transferee === null ? 'no other node has a better one' : `transferring leadership to ${transferee}`;
    onWarning({
      component: 'storage',
      code: 'poor_leader',
      message: `the disk of this leader ${what}: ${then}`,
    });
    if (transferee === null) return;
    this.#pause = PAUSE_CHECKS.transferee;
    await node.transferLeadership(transferee);
  }

  async #findTransferee(own: Disk): Promise<NodeId | null> {
    const { voters, peers } = this.#options.node.status();
    const candidates = peers.filter(({ id, recentlyActive }) => recentlyActive && voters.includes(id));
    const reports = await Promise.all(
      candidates.map(async ({ id }) => ({ id, disk: await this.#requestDisk(id) })),
    );
    const better = reports.filter(
      ({ disk: its }) =>
        its !== null && !its.isFull && (own.isFull || its.syncMs * TIMES_SLOWER <= own.syncMs),
    );
    const [best] = better.sort((a, b) => (a.disk?.syncMs ?? 0) - (b.disk?.syncMs ?? 0));
    return best?.id ?? null;
  }

  /** Null where it does not answer, or belongs to a release that does not tell. */
  async #requestDisk(id: NodeId): Promise<Disk | null> {
    const { network } = this.#options;
    const address = network.addressOf(id);
    if (address === null) return null;
    try {
      return disk.parse(await network.ask(address, { ask: DISK_REQUEST }));
    } catch {
      return null;
    }
  }
}
