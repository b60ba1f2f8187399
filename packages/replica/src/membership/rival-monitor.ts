import type { Configuration, RaftNode } from '@seaworthy/core';

import { Poll } from '../util/poll.ts';
import { MembershipError } from './errors.ts';
import { nameOf, started } from './member-id.ts';
import type { MemberIdentity } from './member-record.ts';
import type { PeerInfo } from './peer-requests.ts';
import { givesWay } from './precedence.ts';
import { requestInfo, type StaleDataCheckOptions } from './stale-data-check.ts';
import { storedMembers } from './stored-state.ts';
import type { MembershipOptions } from './types.ts';

export interface RivalMonitorOptions
  extends Pick<MembershipOptions, 'listed' | 'clock' | 'onRefused'>, Pick<StaleDataCheckOptions, 'send'> {
  readonly identity: MemberIdentity;
  /** Returns null while the log has no configuration, so that the founders are the members. */
  readonly configuration: () => Configuration | null;
  /** Called when a rival appears that does not make this node stop. */
  readonly onRival: (message: string) => void;
}

const PERIOD_MS = 2_000;

/**
 * Keeps asking the listed nodes that are not members whether they run another cluster, which is called a rival. That
 * happens when the same backup was restored on each node. Clients that know all addresses would then write to both
 * clusters.
 *
 * If this node is the only member of a restored or recovered cluster, it stops when the rival has more members, or when
 * the rival is a single node whose name sorts first, unless `givesWay` rules that out. Any other node only warns.
 */
export class RivalMonitor {
  readonly #options: RivalMonitorOptions;
  #poll: Poll | null = null;
  #isChecking = false;
  #isStopped = false;
  #problem: string | null = null;

  constructor(options: RivalMonitorOptions) {
    this.#options = options;
  }

  /** A description of the problem while a rival is running; otherwise null. */
  get problem(): string | null {
    return this.#problem;
  }

  /**
   * Rejects with a {@link MembershipError} if this node must not start. The first check runs before the start, because
   * a supervisor may have restarted a node that had stopped because of a rival.
   */
  async start(): Promise<void> {
    const { clock, onRefused } = this.#options;
    if (this.#mayStop) await this.#check();
    if (this.#isStopped) return;
    this.#poll = new Poll(clock, PERIOD_MS, () => {
      const wasChecking = this.#isChecking;
      if (!wasChecking) this.#check().catch((error: unknown) => onRefused(error as MembershipError));
      return this.#outsiders.length > 0 || this.#problem !== null || wasChecking;
    });
  }

  /** Call once Raft runs, because the members can change from then on. */
  attach(node: Pick<RaftNode<unknown>, 'subscribe'>): void {
    this.#poll?.follow(node).wake();
  }

  stop(): void {
    this.#isStopped = true;
    this.#poll?.stop();
  }

  get #members(): readonly string[] {
    return started(storedMembers(this.#options.identity, this.#options.configuration()));
  }

  /** The addresses of the listed nodes that are not members. */
  get #outsiders(): readonly string[] {
    const { listed, identity } = this.#options;
    const members = [identity.id, ...this.#members].map(nameOf);
    return [...listed].filter(([name]) => !members.includes(name)).map(([, address]) => address);
  }

  get #mayStop(): boolean {
    const { id, replaces } = this.#options.identity;
    return replaces !== null && this.#members.join() === id;
  }

  async #check(): Promise<void> {
    const { identity, onRival } = this.#options;
    this.#isChecking = true;
    const rivals = await this.#findRivals();
    this.#isChecking = false;
    if (this.#isStopped) return;
    const winner = this.#mayStop ? rivals.find((rival) => prevails(rival, identity)) : undefined;
    if (winner !== undefined)
      throw new MembershipError(
        'contradiction',
        `${describe([winner])}, so this node stops. A backup must be restored on one member only. Move this directory away, ` +
          'and start with an empty one to join that cluster. Writes that this node has accepted exist only in this directory',
      );
    const problem =
      rivals.length === 0
        ? null
        : `${describe(rivals)}, and both accept writes. Stop one of the clusters, keep its data directories, and let its nodes join the other cluster with empty directories`;
    if (problem !== null && this.#problem === null) onRival(problem);
    this.#problem = problem;
  }

  /**
   * Ignores nodes without a leader. They accept no writes, and may be left over from the cluster that this one
   * replaces.
   */
  async #findRivals(): Promise<readonly PeerInfo[]> {
    const { identity, send } = this.#options;
    const found = await Promise.all(
      this.#outsiders.map((address) => requestInfo(send, address).catch(() => null)),
    );
    return found.filter(
      (who): who is PeerInfo =>
        who?.place?.removed === false && who.place.identity !== identity.identity && who.leader !== null,
    );
  }
}

function prevails(rival: PeerInfo, own: MemberIdentity): boolean {
  const { place, members, name } = rival;
  // An operator has decided that the recovered node replaces that cluster.
  if (members === null || place?.identity === own.succeeds?.identity) return false;
  if (!givesWay(own, [own.id], rival)) return false;
  return started(Object.keys(members.addresses)).length > 1 || name < nameOf(own.id);
}

function describe(rivals: readonly PeerInfo[]): string {
  return `a different cluster runs on the listed ${rivals.map(({ name, address }) => `${name} at ${address}`).join(' and ')}`;
}
