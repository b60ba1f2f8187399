import type { Clock, LogStore, NodeId, RaftNode } from '@seaworthy/core';
import { z } from 'zod';

import type { PeerHooks, PeerNetwork } from '../membership/peers.ts';
import { Poll } from '../util/poll.ts';
import type { Warning } from '../util/warning.ts';

/** A node's report on its disk. */
const disk = z.object({
  /** Whether the log cannot grow, for lack of space or of file descriptors. */
  isFull: z.boolean(),
  /** Recent sync latency. */
  syncMs: z.number().min(0),
});

export type Disk = Readonly<z.infer<typeof disk>>;

const DISK_REQUEST = 'disk';
const CHECK_MS = 1_000;
/** A disk counts as slow if its sync latency is at least this high. */
const SLOW_MS = 200;
/** The disk of a transferee must be this many times faster. */
const TIMES_SLOWER = 5;
/** Consecutive checks that must find the disk slow: a single sync may take long for many reasons. */
const SLOW_CHECKS = 5;
/**
 * How many checks are skipped before the next attempt to transfer leadership. One number applies after a transfer, and
 * the other after no better node was found.
 */
const PAUSE_CHECKS = { afterTransfer: 5, withoutTransferee: 30 };

export function diskOf(storage: { readonly logStore: LogStore; syncMs?(): number }): Disk {
  return { isFull: storage.logStore.isSpaceLow?.() ?? false, syncMs: storage.syncMs?.() ?? 0 };
}

/** Adds the handler for disk report requests to the peer hooks. */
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
  readonly node: Pick<RaftNode<unknown>, 'status' | 'subscribe' | 'transferLeadership'>;
  readonly network: Pick<PeerNetwork, 'ask' | 'addressOf'>;
  readonly readDisk: () => Disk;
  readonly onWarning: (warning: Warning) => void;
}

/**
 * Transfers leadership to a node with a better disk when the leader's disk is full or slow, so that one bad disk does
 * not stall the cluster.
 */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  readonly #poll: Poll;
  #slowChecks = 0;
  #pause = 0;

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
    this.#poll = new Poll(options.clock, CHECK_MS, () => this.#check()).follow(options.node, {
      progress: true,
    });
  }

  stop(): void {
    this.#poll.stop();
  }

  #check(): boolean {
    const { node, readDisk } = this.#options;
    if (this.#pause > 0) this.#pause--;
    const own = readDisk();
    this.#slowChecks = own.syncMs >= SLOW_MS ? this.#slowChecks + 1 : 0;
    const isPoor = own.isFull || this.#slowChecks >= SLOW_CHECKS;
    const isLeader = node.status().role === 'leader';
    if (isPoor && isLeader && this.#pause === 0) {
      this.#pause = PAUSE_CHECKS.withoutTransferee;
      void this.#handOver(own);
    }
    // A leader keeps polling, because no event reports that its disk has become full.
    return isLeader || this.#slowChecks > 0 || this.#pause > 0;
  }

  async #handOver(own: Disk): Promise<void> {
    const { node, onWarning } = this.#options;
    const what = own.isFull ? 'has no space for the log' : `takes ${Math.round(own.syncMs)} ms per write`;
    const transferee = await this.#findTransferee(own);
    const then =
      transferee === null ? 'no other node has a better disk' : `transferring leadership to ${transferee}`;
    onWarning({
      component: 'storage',
      code: 'poor_leader',
      message: `the disk of this leader ${what}: ${then}`,
    });
    if (transferee === null) return;
    this.#pause = PAUSE_CHECKS.afterTransfer;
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

  /** Null if the peer does not answer, or its release has no disk report. */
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
