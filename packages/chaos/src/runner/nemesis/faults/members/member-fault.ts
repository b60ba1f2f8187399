import { ChaosError } from '../../../../errors.ts';
import type { Environment } from '../../../environment/environment.ts';
import type { ClusterMember } from '../../../environment/system.ts';
import type { FaultContext, FaultState, PlanContext, TargetPlan } from '../../interface/fault.ts';
import { indeterminate, type Evidence, type Measured } from '../../interface/injection.ts';
import { canSpare, MemberAdmin, whyFixedMembers } from './member-admin.ts';

/**
 * A new node must find its peers, catch up and be promoted to voter. On a busy computer its start alone takes
 * 20 s.
 */
const VOTE_MS = 45_000;
/** A node that was unreachable during its removal learns of it late. */
export const END_MS = 15_000;
export const SPARE_MS = 5000;
/** How long a node that was just started may take to listen. */
const INACTIVE_MS = 10_000;

const NAMES_TO_SPARE = 3;

export interface MemberState extends FaultState {
  readonly admin: MemberAdmin;
  readonly node: string;
  member?: ClusterMember;
  /** The cluster has accepted the change; it may complete later. */
  isAgreed?: boolean;
  /** The evidence is collected by `start`, because a change must be complete before it is undone. */
  proof?: Evidence;
}

/** The fields that all membership faults share. */
export const MEMBER_FAULT = {
  minNodes: 3,
  effects: ['changes-members'] as const,
  occupies: ['*'],
  isSlow: true,
  timeoutMs: 240_000,
  unsupported: (environment: Environment): string | undefined => whyFixedMembers(environment),
  plan: (context: PlanContext): TargetPlan => ({ target: context.target(0.3) }),
  evidence: ({ proof }: MemberState): Evidence => proof ?? indeterminate('no effect was observed'),
};

/** Chooses the member that `target` refers to now, and returns the state of a fault on it. */
export async function chooseMember(
  { target }: TargetPlan,
  context: FaultContext,
  describe: (node: string, note: string) => string,
): Promise<MemberState> {
  const admin = new MemberAdmin(context.environment, context.signal);
  const { node, note } = await context.choose(target);
  return { admin, node, nodes: [node], description: describe(node, note) };
}

/** A name for a new node: the next number or, once several nodes have left, the name of one of them. */
export async function newName({ pool, environment }: MemberAdmin): Promise<string> {
  const left = pool.names.filter((name) => !environment.nodes.some(({ id }) => id === name));
  if (left.length >= NAMES_TO_SPARE) {
    for (const name of left) if (!(await pool.fate(name)).runs) return name;
  }
  return `n${pool.names.length + 1}`;
}

/**
 * Waits until the cluster can lose the member on `node`, and returns it. Otherwise fails with
 * `fault_refused`.
 */
export async function awaitExpendable(admin: MemberAdmin, node: string): Promise<ClusterMember> {
  let mark: number | undefined;
  const spared = await admin.until(SPARE_MS, async () => {
    const members = await admin.list();
    const member = members.find(({ name, votes }) => name === node && votes);
    mark ??= members[0]?.last;
    if (member === undefined || mark === undefined) return undefined;
    return canSpare(members, member.id, mark) ? member : undefined;
  });
  if (spared !== undefined) return spared;
  throw new ChaosError(
    'fault_refused',
    admin.listFailure ?? `${node} cannot be taken out: without it, no majority of the voters has all data`,
  );
}

/**
 * Replaces a member by a node that waits to be added. Fails with `fault_refused` if the cluster rejects the
 * change.
 */
export async function requestReplacement(
  admin: MemberAdmin,
  member: string,
  successor: string,
): Promise<void> {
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

/** Waits until a node is a voter and its predecessor, if it has one, is no longer a member. */
export async function proveVote(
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
      admin.isOver
        ? `the run ended before ${node} became a voter`
        : (admin.listFailure ?? `${node} did not become a voter`),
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

export async function missVote(admin: MemberAdmin, node: string): Promise<string | undefined> {
  const { status } = await proveVote(admin, node);
  return status === 'installed' || admin.isOver ? undefined : `${node} is not a voter yet`;
}

export async function isOut(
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

/** Waits until a node has exited on its own, and returns its exit code. */
export async function awaitExit(admin: MemberAdmin, node: string): Promise<number | undefined> {
  return await admin.until(END_MS, async () => (await admin.pool.fate(node)).exitCode);
}

export async function find(admin: MemberAdmin, node: string): Promise<ClusterMember | undefined> {
  return (await admin.list()).find(({ name }) => name === node);
}

export function others({ environment }: MemberAdmin, node: string): string[] {
  return environment.nodes.map(({ id }) => id).filter((id) => id !== node);
}

/**
 * Whether the error says that a node is unreachable, as happens when a node has just started and is not listening yet.
 */
function isInactive(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'node_unreachable';
}

export const since = (begin: number): number => Math.round(performance.now() - begin);
