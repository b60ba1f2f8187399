import type { LogPosition, NodeId } from '@seaworthy/core';

import { EXIT } from '../exit-codes.ts';
import { RecoveryError } from './recovery-error.ts';
import type { Survivor } from './survivor.ts';

/** Fails with a {@link RecoveryError} unless all of them can have belonged to one cluster. */
export function assertOneCluster(survivors: readonly Survivor[]): void {
  const formatted = survivors.filter(({ identity }) => identity !== null);
  const kinds = new Set(formatted.map(({ cluster, identity }) => `${cluster} ${identity}`));
  if (kinds.size < 2 && new Set(survivors.map(({ cluster }) => cluster)).size < 2) return;
  const list = survivors.map(
    ({ directory, member, cluster, identity, members }) =>
      `${directory} holds ${member} of cluster ${cluster}, identity ${identity || 'none'}, voters ${members?.voters.join(', ') ?? 'unknown'}`,
  );
  throw new RecoveryError(
    EXIT.data,
    `these directories belong to different clusters; list those of one:\n  ${list.join('\n  ')}`,
  );
}

/**
 * The best first: those that are not damaged, and of them the one with the later last term, then with the longer log. That is whom
 * Raft lets lead (§5.4.1): it has every acknowledged write that any of them has.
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

/** Whether the node needs nobody else to go on. */
export function isAlone({ members, member, damage }: Survivor): boolean {
  if (members === null || damage.length > 0) return false;
  const { voters, outgoing } = members;
  return [...voters, ...outgoing].every((id) => id === member) && voters.length === 1;
}

/** What is left of the voters. */
export interface Remainder {
  readonly voters: readonly NodeId[];
  /** Those whose directories are here, and those of them that are not damaged. */
  readonly here: readonly NodeId[];
  readonly whole: readonly NodeId[];
  /** So many voters had each write before it was acknowledged. */
  readonly majority: number;
}

/** Null where the directories do not tell who the voters are, or tell of two lists of them. */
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
