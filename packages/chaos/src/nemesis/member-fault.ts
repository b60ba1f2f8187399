import type { ClusterMember } from '../environment/system.ts';
import { ChaosError, messageOf } from '../errors.ts';
import type { Evidence, Injection, Measured } from './injection.ts';
import { canSpare, type MemberAdmin } from './member-admin.ts';

/**
 * A new node must find its peers, catch up and be promoted to voter. On a busy computer its start alone takes
 * 20 s.
 */
const VOTE_MS = 45_000;
/** A node that was unreachable during its removal learns of it late. */
const END_MS = 15_000;
const SPARE_MS = 5000;
/** Until a node that was just started listens. */
const INACTIVE_MS = 10_000;

export interface MemberFaultOptions {
  readonly admin: MemberAdmin;
  readonly node: string;
  /** A suffix for the node's name in descriptions, such as " (the leader)". */
  readonly note: string;
}

/** A new node joins and votes. Unless it stays, it is removed again at the end. */
export function addMember(
  admin: MemberAdmin,
  node: string,
  through: readonly string[],
  stays: boolean,
): Injection {
  let refusal: string | undefined;
  return {
    needs: [],
    nodes: [node],
    description: `${node} joins through ${through.join(' and ')}${stays ? '' : ' and leaves again'}`,
    inject: async (begins) => {
      begins();
      await admin.pool.add(node, through);
    },
    verify: () => proveVote(admin, node, { stays }),
    undo: async () => {
      if (stays) return;
      const member = await admin.until(SPARE_MS, () => find(admin, node));
      if (member === undefined) return;
      refusal = await admin.remove(member.id).then(() => undefined, messageOf);
      if (refusal !== undefined) return;
      await awaitExit(admin, node);
      admin.pool.release(node);
    },
    leftOver: () => Promise.resolve(refusal === undefined ? undefined : `${node} stays: ${refusal}`),
  };
}

/** A member is removed, and has to end by itself. At the end, a node of its name comes back without data. */
export function removeMember({ admin, node, note }: MemberFaultOptions): Injection {
  let member: ClusterMember | undefined;
  /** The cluster has accepted the removal; it may complete later. */
  let isAgreed = false;
  return {
    needs: [],
    nodes: [node],
    description: `${node} removed from the cluster${note}`,
    inject: async () => {
      member = await awaitExpendable(admin, node);
      await admin.remove(member.id);
      isAgreed = true;
    },
    verify: async () => {
      const begin = performance.now();
      if (!(await isOut(admin, member, END_MS))) return indeterminate(`${node} is still a member`);
      const exitCode = await awaitExit(admin, node);
      if (exitCode === undefined) return indeterminate(`${node} is not a member any more, but still runs`);
      const evidence = `the leader no longer lists ${node}, and its process ended with exit code ${exitCode}`;
      return { status: 'installed', evidence, measured: { endedByItselfAfterMs: since(begin), exitCode } };
    },
    undo: async () => {
      // A request without a response may still have removed the member.
      if (isAgreed || (await isOut(admin, member)))
        await admin.pool.add(node, others(admin, node).slice(0, 2));
    },
    leftOver: () => missVote(admin, node),
  };
}

/**
 * Kills a member and wipes its data. Restarted with the same command, it must rejoin with a new member id.
 */
export function emptyMember({ admin, node, note }: MemberFaultOptions): Injection {
  const { environment, pool } = admin;
  let member: ClusterMember | undefined;
  let files: Measured = {};
  return {
    needs: ['kill'],
    nodes: [node],
    description: `${node} killed and wiped${note}`,
    inject: async (begins) => {
      member = await awaitExpendable(admin, node);
      begins();
      const { before, after } = await pool.empty(node);
      files = { filesBefore: before, filesAfter: after };
      await environment.restart(node);
      if (pool.waits(node)) await requestReplacement(admin, member.id, node);
    },
    verify: async () => {
      if (files['filesBefore'] === 0 || files['filesAfter'] !== 0)
        return indeterminate(`${node} did not lose its data`, files);
      const proof = await proveVote(admin, node, files, member);
      if (proof.status !== 'installed') return proof;
      return {
        ...proof,
        evidence: `all ${files['filesBefore']} files of ${node} were deleted; ${proof.evidence}`,
      };
    },
    undo: () => environment.restart(node),
  };
}

/**
 * Replaces a killed member by a new node. At the end the old node is restarted, and must learn that it was
 * removed.
 */
export function replaceMember({ admin, node, note }: MemberFaultOptions, successor: string): Injection {
  const { environment, pool } = admin;
  let member: ClusterMember | undefined;
  /** The cluster has agreed; the new node votes once it has caught up. */
  let isAgreed = false;
  const giveUp = async (): Promise<void> => {
    await environment.kill(successor);
    pool.release(successor);
  };
  return {
    needs: ['kill'],
    nodes: [node, successor],
    description: `${node}${note} killed and replaced by ${successor}`,
    inject: async (begins) => {
      const { id } = (member = await awaitExpendable(admin, node));
      await environment.kill(node);
      begins();
      await pool.add(successor, []);
      await requestReplacement(admin, id, successor).catch(async (cause: unknown) => {
        if (cause instanceof ChaosError && cause.code === 'fault_refused') {
          await giveUp();
          await environment.restart(node);
        }
        throw cause;
      });
      isAgreed = true;
    },
    verify: () => proveVote(admin, successor, {}, member),
    undo: async () => {
      if (isAgreed || (await isOut(admin, member))) pool.release(node);
      else if ((await find(admin, successor)) === undefined) await giveUp();
      await environment.restart(node);
    },
  };
}

/**
 * Waits until the cluster can lose the member on `node`, and returns it. Otherwise fails with
 * `fault_refused`.
 */
async function awaitExpendable(admin: MemberAdmin, node: string): Promise<ClusterMember> {
  let mark: number | undefined;
  let reason = '';
  const spared = await admin.until(SPARE_MS, async () => {
    const members = await admin.list().catch((cause: unknown) => {
      reason = `the members could not be listed: ${messageOf(cause)}`;
      throw cause;
    });
    reason = `${node} is needed: without it, no majority of the voters has all data`;
    const member = members.find(({ name, votes }) => name === node && votes);
    mark ??= members[0]?.last;
    if (member === undefined || mark === undefined) return undefined;
    return canSpare(members, member.id, mark) ? member : undefined;
  });
  if (spared !== undefined) return spared;
  throw new ChaosError('fault_refused', reason);
}

/**
 * Replaces a member by a node that waits to be added. Fails with `fault_refused` if the cluster rejects the
 * change.
 */
async function requestReplacement(admin: MemberAdmin, member: string, successor: string): Promise<void> {
  let failure: unknown;
  const answered = await admin.until(INACTIVE_MS, async () => {
    failure = await admin.replace(member, successor).then(
      () => undefined,
      (cause: unknown) => cause,
    );
    return isInactive(failure) ? undefined : true;
  });
  if (answered === undefined || failure !== undefined) throw failure;
}

/** Waits until a node votes, and, if it has a predecessor, until that one is out. */
async function proveVote(
  admin: MemberAdmin,
  node: string,
  measured: Measured = {},
  predecessor?: ClusterMember,
): Promise<Evidence> {
  const begin = performance.now();
  const member = await admin.until(VOTE_MS, async () => {
    const members = await admin.list();
    if (members.some(({ id }) => id === predecessor?.id)) return undefined;
    return members.find(({ name, votes, active }) => name === node && votes && active);
  });
  if (member === undefined)
    return indeterminate(
      admin.isOver ? `the run ended before ${node} voted` : `${node} did not become a voter`,
      measured,
    );
  const instead = predecessor === undefined ? '' : `, and no longer lists ${predecessor.id}`;
  const evidence = `the leader lists ${member.id} as an active voter${instead}`;
  return {
    status: 'installed',
    evidence,
    measured: { ...measured, member: member.id, votedAfterMs: since(begin) },
  };
}

async function missVote(admin: MemberAdmin, node: string): Promise<string | undefined> {
  const { status } = await proveVote(admin, node);
  return status === 'installed' || admin.isOver ? undefined : `${node} does not vote yet`;
}

async function isOut(
  admin: MemberAdmin,
  member: ClusterMember | undefined,
  withinMs: number = SPARE_MS,
): Promise<boolean> {
  if (member === undefined) return false;
  const out = await admin.until(withinMs, async () =>
    (await admin.list()).some(({ id }) => id === member.id) ? undefined : true,
  );
  return out === true;
}

/** Waits until a node has ended by itself, and gives its exit code. */
async function awaitExit(admin: MemberAdmin, node: string): Promise<number | undefined> {
  return await admin.until(END_MS, async () => (await admin.pool.fate(node)).exitCode);
}

async function find(admin: MemberAdmin, node: string): Promise<ClusterMember | undefined> {
  return (await admin.list()).find(({ name }) => name === node);
}

function others({ environment }: MemberAdmin, node: string): string[] {
  return environment.nodes.map(({ id }) => id).filter((id) => id !== node);
}

/** A node that was just started does not listen yet. */
function isInactive(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'node_unreachable';
}

const since = (begin: number): number => Math.round(performance.now() - begin);
const indeterminate = (reason: string, measured: Measured = {}): Evidence => ({
  status: 'indeterminate',
  reason,
  measured,
});
