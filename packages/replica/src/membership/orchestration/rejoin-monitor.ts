import type { Cancel, Clock, RaftNode } from '@seaworthy/core';

import { every } from '../../util/every.ts';
import type { Membership } from '../membership.ts';
import type { PeerNetwork } from '../peers.ts';
import { judgeData, type ObsoleteData } from './judge-data.ts';
import { surplusOf, type Orchestrator } from './orchestrator.ts';
import { survey } from './survey.ts';

export interface RejoinMonitorOptions {
  readonly membership: Pick<Membership, 'memberIdentity' | 'peerInfo' | 'explain'>;
  /** Null while Raft does not run, as on a node that knows that it was removed. */
  readonly node: () => Pick<RaftNode<unknown>, 'status'> | null;
  readonly network: Pick<PeerNetwork, 'ask'>;
  readonly orchestrator: Orchestrator;
  /** Finds the peer addresses of all running nodes. */
  readonly find: () => Promise<readonly string[]>;
  readonly clock: Clock;
  /** Called once. */
  readonly onObsolete: (data: ObsoleteData) => void;
}

const PERIOD_MS = 1000;

/**
 * Runs on a node with data. While the node has no leader, the monitor finds out whether the data are obsolete, and
 * otherwise reports what the node is waiting for.
 */
export class RejoinMonitor {
  readonly #options: RejoinMonitorOptions;
  readonly #cancel: Cancel;
  #isChecking = false;
  #isStopped = false;

  constructor(options: RejoinMonitorOptions) {
    this.#options = options;
    this.#cancel = every(options.clock, PERIOD_MS, () => void this.#check());
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  async #check(): Promise<void> {
    const { membership, onObsolete } = this.#options;
    if (this.#isChecking) return;
    this.#isChecking = true;
    const verdict = await this.#judge();
    this.#isChecking = false;
    if (this.#isStopped) return;
    if (verdict === null || typeof verdict === 'string') return membership.explain(verdict);
    this.stop();
    onObsolete(verdict);
  }

  async #judge(): Promise<ReturnType<typeof judgeData>> {
    const { membership, node, network, orchestrator, find } = this.#options;
    const member = membership.memberIdentity;
    if (member === null || (!member.removed && node()?.status().leader !== null)) return null;
    const [answers, wanted] = await Promise.all([
      find().then(
        (addresses) => survey(network, addresses),
        () => [],
      ),
      orchestrator.wanted().catch(() => []),
    ]);
    const { name, life, log } = membership.peerInfo();
    const voters = member.removed ? [] : (node()?.status().configuration.voters ?? []);
    return judgeData(
      { name, member, log, voters, surplus: surplusOf(voters, wanted, orchestrator) },
      answers.filter((who) => who.life !== life),
    );
  }
}
