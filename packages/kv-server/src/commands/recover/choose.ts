import type { LogPosition, NodeId } from '@seaworthy/core';
import { ReplicaError, type Survivor } from '@seaworthy/replica/internal';

/** Throws `not_recoverable` unless all directories can belong to the same cluster. */
export function assertOneCluster(survivors: readonly Survivor[]): void {
  const formatted = survivors.filter(({ identity }) => identity !== null);
  const kinds = new Set(formatted.map(({ cluster, identity }) => `${cluster} ${identity}`));
  if (kinds.size < 2 && new Set(survivors.map(({ cluster }) => cluster)).size < 2) return;
  const list = survivors.map(
    ({ directory, member, cluster, identity, members }) =>
      `${directory} holds ${member} of cluster ${cluster}, identity ${identity || 'none'}, voters ${members?.voters.join(', ') ?? 'unknown'}`,
  );
  throw new ReplicaError(
    'not_recoverable',
    `these directories belong to different clusters; list those of one:\n  ${list.join('\n  ')}`,
  );
}

/**
 * Sorts the best copy first: undamaged before damaged, then by last term, then by log length. This is Raft's
 * election restriction (§5.4.1): the most up-to-date log has every acknowledged write that any survivor has.
 */
export function ranked(survivors: readonly Survivor[]): readonly [Survivor, ...Survivor[]] {
  const [best, ...others] = [...survivors].sort(
    (a, b) => Number(a.damage.length > 0) - Number(b.damage.length > 0) || compare(b.position, a.position),
  );
  if (best === undefined) throw new Error('expected a survivor');
  return [best, ...others];
}

export function compare(a: LogPosition, b: LogPosition): number {
  return a.term - b.term || a.index - b.index;
}

/** Whether the node is the only voter and undamaged, so that it needs no recovery. */
export function isAlone({ members, member, damage, isHalfDone }: Survivor): boolean {
  if (members === null || damage.length > 0 || isHalfDone) return false;
  const { voters, outgoing } = members;
  return [...voters, ...outgoing].every((id) => id === member) && voters.length === 1;
}

/** Which voters have survived. */
export interface Remainder {
  readonly voters: readonly NodeId[];
  /** `here` lists the voters whose directories were given. `whole` lists those among them that are undamaged. */
  readonly here: readonly NodeId[];
  readonly whole: readonly NodeId[];
  /** The quorum size: the number of voters that stored each write before it was acknowledged. */
  readonly majority: number;
}

/** Null if the voters are unknown, or if the cluster was in a joint configuration. */
export function remainderOf(survivors: readonly Survivor[]): Remainder | null {
  const [{ members }] = ranked(survivors);
  if (members === null || members.outgoing.length > 0) return null;
  const { voters } = members;
  const among = (some: readonly Survivor[]): readonly NodeId[] =>
    voters.filter((id) => some.some(({ member }) => member === id));
  return {
    voters,
    here: among(survivors),
    whole: among(survivors.filter(({ damage }) => damage.length === 0)),
    majority: Math.floor(voters.length / 2) + 1,
  };
}
