import type { Configuration, NodeId, Random } from '@seaworthy/core';

import { MembershipError } from './errors.ts';
import { randomId, isNamed } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberIdentity } from './member-record.ts';

/** Data of release 0.1.0: its members were told by flags, which count this once where the log does not tell. */
export function identityOfLegacyData(
  name: string,
  configuration: Configuration | null,
  listed: ReadonlyMap<string, string>,
  random: Random,
): MemberIdentity {
  const others = (configuration === null ? [] : membersOf(configuration)).filter((id) => id !== name);
  const members = configuration === null ? [...listed.keys()] : [name, ...others];
  return {
    id: name as NodeId,
    // Alone, it need not get along with nodes of that release. And if it did have others, they must not take it for theirs.
    identity: members.length > 1 ? '' : randomId(random),
    founders: Object.fromEntries(members.map((id) => [id, ''])),
    addresses: Object.fromEntries(listed),
    since: 0,
    wants: 'voter',
    replaces: null,
    // Whom the list names beyond the members may have been one, until a program removed it.
    names: [...new Set([...members, ...listed.keys()])],
    removed: false,
  };
}

/** Whoever voted for another node was not alone. Fails with a {@link MembershipError}. */
export function checkVote(name: string, votedFor: string | null): void {
  if (votedFor === null || votedFor === name) return;
  throw new MembershipError(
    'contradiction',
    `this directory contains data of a cluster with ${votedFor} and possibly others; list all members in --cluster`,
  );
}

/** A list may be old. But whom it names beyond the members cannot be added by it. Fails with a {@link MembershipError}. */
export function checkList(
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
  listed: ReadonlyMap<string, string>,
  address: string,
): void {
  const members = configuration === null ? Object.keys(memberIdentity.founders) : membersOf(configuration);
  const strangers = [...listed.keys()].filter(
    (name) => !memberIdentity.names.includes(name) && !members.some((id) => isNamed(id, name)),
  );
  if (strangers.length === 0 || members.length === 0) return;
  throw new MembershipError(
    'contradiction',
    `this directory contains ${memberIdentity.id} of a cluster with the members ${members.join(', ')}, but --cluster lists ${[...listed.keys()].join(', ')}. ` +
      `--cluster cannot add ${strangers.join(', ')}. To add new nodes, remove them from this list and start each of them with --join ${address}. ` +
      'If they already form a cluster, this directory does not belong to it: start with an empty one to join them',
  );
}
