import type { Configuration, RaftNode } from '@seaworthy/core';

import { Poll } from '../util/poll.ts';
import { MembershipError } from './errors.ts';
import { nameOf, roleOfUnstarted } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberIdentity } from './member-record.ts';
import type { PeerInfo } from './peer-requests.ts';
import { requestInfo, type StaleDataCheckOptions } from './stale-data-check.ts';
import type { MembershipOptions } from './types.ts';

export interface RivalMonitorOptions
  extends Pick<MembershipOptions, 'listed' | 'clock' | 'onRefused'>, Pick<StaleDataCheckOptions, 'send'> {
  readonly identity: MemberIdentity;
  /** Null while the founders are the members. */
  readonly configuration: () => Configuration | null;
  /** Called when a rival appears for which this node does not stop. */
  readonly onRival: (message: string) => void;
}

const PERIOD_MS = 2_000;

/**
 * Keeps asking the listed nodes that are not members whether they run another cluster, as they do when one backup was
 * restored on each. Clients that know all addresses would write to both. The only member of a restored or recovered
 * cluster then stops if the rival is larger, or as small and first by name. Any other node warns.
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

  /** What is wrong while a rival runs; otherwise null. */
  get problem(): string | null {
    return this.#problem;
  }

  /** Rejects with a {@link MembershipError} if this node must not start: a supervisor may have restarted one that stopped. */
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

  /** Call once Raft runs, from when on the members can change. */
  attach(node: Pick<RaftNode<unknown>, 'subscribe'>): void {
    this.#poll?.follow(node).wake();
  }

  stop(): void {
    this.#isStopped = true;
    this.#poll?.stop();
  }

  get #members(): readonly string[] {
    const configuration = this.#options.configuration();
    return started(
      configuration === null ? Object.keys(this.#options.identity.founders) : membersOf(configuration),
    );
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
        `${describe([winner])}, so this node stops. A backup is restored on one member only. Move this directory away, ` +
          'and start with an empty one to join that cluster. Writes that this node has accepted exist only in this directory',
      );
    const problem =
      rivals.length === 0
        ? null
        : `${describe(rivals)}, and both accept writes. Stop one of them, keep its directories, and let its nodes join the other with empty ones`;
    if (problem !== null && this.#problem === null) onRival(problem);
    this.#problem = problem;
  }

  /** A node without a leader accepts no writes: it may be a leftover of the cluster that this one replaces. */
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

/** A restored server has a member for each node that it awaits, which holds no data and has no vote. */
function started(members: readonly string[]): readonly string[] {
  return members.filter((id) => roleOfUnstarted(id) === null);
}

function prevails({ place, members, name }: PeerInfo, own: MemberIdentity): boolean {
  // An operator has decided that the recovered node replaces that cluster.
  if (members === null || place?.identity === own.succeeds?.identity) return false;
  return started(Object.keys(members.addresses)).length > 1 || name < nameOf(own.id);
}

function describe(rivals: readonly PeerInfo[]): string {
  return `a different cluster runs on the listed ${rivals.map(({ name, address }) => `${name} at ${address}`).join(' and ')}`;
}
