import type { Configuration, NodeId, Random } from '@seaworthy/core';

import { MembershipError } from './errors.ts';
import { randomId, isNamed } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberIdentity } from './member-record.ts';

/**
 * Returns the identity for data of release 0.1.0, which took its members from flags. If the log has no configuration,
 * the members are taken from the flags one last time.
 */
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
    // A single node does not have to stay compatible with peers of that release, so it gets a random identity. If it
    // turns out to have peers after all, the new identity keeps them from accepting it.
    identity: members.length > 1 ? '' : randomId(random),
    founders: Object.fromEntries(members.map((id) => [id, ''])),
    addresses: Object.fromEntries(listed),
    since: 0,
    wants: 'voter',
    replaces: null,
    // A listed name that is not a member may belong to a former member that a program removed.
    names: [...new Set([...members, ...listed.keys()])],
    removed: false,
  };
}

/** Throws a {@link MembershipError} if the node voted for another node, which proves that it had peers. */
export function checkVote(name: string, votedFor: string | null): void {
  if (votedFor === null || votedFor === name) return;
  throw new MembershipError(
    'contradiction',
    `this directory contains data of a cluster with ${votedFor} and possibly others; list all members in --cluster`,
  );
}

/** The members according to the data, and the `strangers`: listed names that no current or former member has had. */
export function compareList(
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
  listed: ReadonlyMap<string, string>,
): { readonly members: readonly string[]; readonly strangers: readonly string[] } {
  const members = configuration === null ? Object.keys(memberIdentity.founders) : membersOf(configuration);
  const strangers = [...listed.keys()].filter(
    (name) => !memberIdentity.names.includes(name) && !members.some((id) => isNamed(id, name)),
  );
  return { members, strangers };
}

/**
 * A `--cluster` list may be outdated, but cannot add members. Throws a {@link MembershipError} if it names a
 * new node.
 */
export function checkList(
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
  listed: ReadonlyMap<string, string>,
  address: string,
): void {
  const { members, strangers } = compareList(memberIdentity, configuration, listed);
  if (strangers.length === 0 || members.length === 0) return;
  throw new MembershipError(
    'contradiction',
    `this directory contains ${memberIdentity.id} of a cluster with the members ${members.join(', ')}, but --cluster lists ${[...listed.keys()].join(', ')}. ` +
      `--cluster cannot add ${strangers.join(', ')}. To add new nodes, remove them from this list and start each of them with --join ${address}. ` +
      'If they already form a cluster, this directory does not belong to it: start with an empty one to join them',
  );
}
