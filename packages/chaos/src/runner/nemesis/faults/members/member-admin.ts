import { ChaosError, messageOf } from '../../../../errors.ts';
import { withDeadline } from '../../../../util/deadline.ts';
import { poll } from '../../../../util/retry.ts';
import type { Environment, NodePool } from '../../../environment/environment.ts';
import type { ClusterMember, MemberOperations } from '../../../environment/system.ts';

const POLL_MS = 100;
/**
 * The deadline for listing the members doubles whenever it expires, since on a busy machine every attempt may be slow.
 */
const LIST_MS = { least: 2000, most: 8000 };
/** The cluster may wait for another change to finish, and for a new node to respond. */
const CHANGE_MS = 15_000;
/**
 * The error codes with which a cluster may legitimately reject a change. They do not indicate a bug in the cluster or
 * the caller.
 */
export const REJECTION_CODES: readonly unknown[] = ['quorum_at_risk', 'change_in_progress'];

/** Why the members cannot be changed; undefined if they can. */
export function whyFixedMembers({ pool, system, name }: Environment): string | undefined {
  if (pool === undefined) return `the environment ${name} cannot add or remove nodes`;
  return system.members === undefined
    ? `${system.name} cannot change its members, as it has no \`members\``
    : undefined;
}

/** Changes the members of a cluster and their nodes, as an operator would. */
export class MemberAdmin {
  readonly environment: Environment;
  readonly pool: NodePool;
  readonly #members: MemberOperations;
  readonly #signal: AbortSignal;
  #listMs = LIST_MS.least;
  #listFailure: string | undefined;

  /** Fails with `fault_unsupported` if nodes cannot be added or removed. Aborting `signal` ends all waits. */
  constructor(environment: Environment, signal: AbortSignal) {
    const { pool, system } = environment;
    if (pool === undefined || system.members === undefined)
      throw new ChaosError('fault_unsupported', whyFixedMembers(environment) ?? '');
    this.environment = environment;
    this.pool = pool;
    this.#members = system.members;
    this.#signal = signal;
  }

  /** Whether the nemesis was aborted. */
  get isOver(): boolean {
    return this.#signal.aborted;
  }

  /** Why the latest attempt to list the members failed; undefined if it succeeded. */
  get listFailure(): string | undefined {
    return this.#listFailure;
  }

  async list(): Promise<readonly ClusterMember[]> {
    const timeoutMs = this.#listMs;
    try {
      const members = await withDeadline(timeoutMs, undefined, (end) => {
        end.addEventListener('abort', () => (this.#listMs = Math.min(2 * timeoutMs, LIST_MS.most)));
        return this.#members.list(this.#urls, end);
      });
      this.#listFailure = undefined;
      return members;
    } catch (cause) {
      this.#listFailure = `the members could not be listed: ${messageOf(cause)}`;
      throw cause;
    }
  }

  /** Fails with `fault_refused` if the cluster rejects the change. */
  async remove(member: string): Promise<void> {
    await this.#change((end) => this.#members.remove(this.#urls, member, end));
  }

  /** Replaces `member` by `node`, which waits to be added. Fails as {@link MemberAdmin.remove} does. */
  async replace(member: string, node: string): Promise<void> {
    const address = this.pool.peerAddress(node);
    await this.#change((end) => this.#members.replace(this.#urls, member, address, end));
  }

  /** Polls `probe`, at least once, until it returns a value; undefined on timeout or abort. */
  async until<Found>(withinMs: number, probe: () => Promise<Found | undefined>): Promise<Found | undefined> {
    // The value is wrapped in an object, because `poll` would treat `false` as no answer.
    const look = async (): Promise<{ readonly found: Found } | undefined> => {
      const found = await probe().catch(() => undefined);
      return found === undefined ? undefined : { found };
    };
    return (await poll(look, { timeoutMs: withinMs, intervalMs: POLL_MS, signal: this.#signal }))?.found;
  }

  get #urls(): readonly string[] {
    return this.environment.nodes.map(({ clientUrl }) => clientUrl);
  }

  async #change(request: (end: AbortSignal) => Promise<void>): Promise<void> {
    try {
      // A change is not aborted when the nemesis is, because the outcome of a cancelled change would be unknown.
      await withDeadline(CHANGE_MS, undefined, request);
    } catch (cause) {
      const code = cause instanceof Error && 'code' in cause ? cause.code : undefined;
      if (!REJECTION_CODES.includes(code)) throw cause;
      throw new ChaosError('fault_refused', `${String(code)}: ${messageOf(cause)}`, { cause });
    }
  }
}

/**
 * Whether the cluster can afford to lose the data of the member `id`. It can if a majority of the voters, not counting
 * that member, has replicated the leader's log up to `mark`. No write that was acknowledged up to that index is then
 * lost, even after earlier wipes.
 */
export function canSpare(members: readonly ClusterMember[], id: string, mark: number): boolean {
  const voters = members.filter(({ votes }) => votes);
  const whole = voters.filter(
    (voter) => voter.id !== id && voter.active && voter.match !== null && voter.match >= mark,
  );
  return whole.length > voters.length / 2;
}
