import type { Environment, NodePool } from '../environment/environment.ts';
import type { ClusterMember, MemberOperations } from '../environment/system.ts';
import { ChaosError, messageOf } from '../errors.ts';
import { withDeadline } from '../util/deadline.ts';
import { pauseFor } from '../util/pause-for.ts';

const POLL_MS = 100;
const LIST_MS = 2000;
/** A cluster waits for another change to end, and for a newcomer to answer. */
const CHANGE_MS = 15_000;
const NEVER = new AbortController().signal;
/** Refusals that say nothing bad about the cluster, nor about who asked. */
const REJECTION_CODES: readonly unknown[] = ['quorum_at_risk', 'change_in_progress'];

/** The members of a cluster and their nodes, as an operator has them in hand. */
export class MemberAdmin {
  readonly environment: Environment;
  readonly pool: NodePool;
  readonly #members: MemberOperations;
  readonly #signal: AbortSignal;

  /** Fails with `fault_unsupported` where nodes cannot come and go. Once `signal` is aborted, nothing is waited for. */
  constructor(environment: Environment, signal: AbortSignal) {
    const { pool, system, name } = environment;
    if (pool === undefined)
      throw new ChaosError('fault_unsupported', `the environment ${name} cannot add or remove nodes`);
    if (system.members === undefined)
      throw new ChaosError('fault_unsupported', `${system.name} cannot change its members`);
    this.environment = environment;
    this.pool = pool;
    this.#members = system.members;
    this.#signal = signal;
  }

  /** Whether it is time to end. */
  get isOver(): boolean {
    return this.#signal.aborted;
  }

  async list(): Promise<readonly ClusterMember[]> {
    return await withDeadline(LIST_MS, NEVER, (end) => this.#members.list(this.#urls, end));
  }

  /** Fails with `fault_refused` if the cluster will not have it. */
  async remove(member: string): Promise<void> {
    await this.#change((end) => this.#members.remove(this.#urls, member, end));
  }

  /** The node that waits takes the place of `member`. Fails as {@link MemberAdmin.remove} does. */
  async replace(member: string, node: string): Promise<void> {
    const address = this.pool.peerAddress(node);
    await this.#change((end) => this.#members.replace(this.#urls, member, address, end));
  }

  /** Looks again and again, at least once, until it finds something; undefined if it does not in time. */
  async until<Found>(withinMs: number, probe: () => Promise<Found | undefined>): Promise<Found | undefined> {
    const end = performance.now() + withinMs;
    for (;;) {
      const found = await probe().catch(() => undefined);
      if (found !== undefined || this.#signal.aborted || performance.now() > end) return found;
      await pauseFor(POLL_MS, this.#signal);
    }
  }

  get #urls(): readonly string[] {
    return this.environment.nodes.map(({ clientUrl }) => clientUrl);
  }

  async #change(request: (end: AbortSignal) => Promise<void>): Promise<void> {
    try {
      // Whoever hung up would not know whether it was done.
      await withDeadline(CHANGE_MS, NEVER, request);
    } catch (cause) {
      const code = cause instanceof Error && 'code' in cause ? cause.code : undefined;
      if (!REJECTION_CODES.includes(code)) throw cause;
      throw new ChaosError('fault_refused', `${String(code)}: ${messageOf(cause)}`, { cause });
    }
  }
}

/**
 * Whether a cluster can do without the data of one member: a majority of the voters, without it, holds all that the leader's log
 * held when it ended at `mark`. Then nothing is lost that was acknowledged by that time, whoever lost data before.
 */
export function canSpare(members: readonly ClusterMember[], id: string, mark: number): boolean {
  const voters = members.filter(({ votes }) => votes);
  const whole = voters.filter(
    (voter) => voter.id !== id && voter.active && voter.match !== null && voter.match >= mark,
  );
  return whole.length > voters.length / 2;
}
