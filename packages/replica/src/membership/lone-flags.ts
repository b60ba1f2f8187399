// An empty disk looks the same on a new node and on a member that has lost its data, so only the flags can tell a node
// to look for others. With flags that name no peer, a wiped member would form a second cluster and serve an empty
// store. Such flags are therefore allowed only in a cluster of one.
import type { Configuration, NodeId } from '@seaworthy/core';

import type { BootstrapMode } from './bootstrap.ts';
import { MembershipError } from './errors.ts';
import { isNamed, nameOf, roleOfUnstarted, started } from './member-id.ts';
import type { MemberIdentity } from './member-record.ts';
import { storedMembers } from './stored-state.ts';
import type { MembershipOptions } from './types.ts';

type Flags = Pick<MembershipOptions, 'name' | 'mode' | 'remedies'>;
/** The name and peer address of a node; null for what is unknown. */
export type ListEntry = readonly [name: string | null, address: string | null];

/** Whether an empty node may form a cluster without having met any other node. */
export function formsAlone(mode: BootstrapMode): boolean {
  if (mode.kind === 'listed') return mode.members.size < 2;
  return mode.kind === 'expected' && mode.count < 2 && mode.wanted === undefined;
}

/** Why the leader must not admit `newcomer`, with the remedy; null if it may. */
export async function whyAdmitsNobody(
  flags: Flags,
  members: readonly ListEntry[],
  newcomer: ListEntry,
): Promise<string | null> {
  const { name, mode } = flags;
  const isOnlyMember = members.length === 1;
  // Only a cluster of one accepts a list that names nodes which are not members yet.
  if (formsAlone(mode))
    return `${name} admits no member, because ${explain(flags, isOnlyMember ? [...members, newcomer] : members)}`;
  if (mode.kind !== 'expected' || mode.count > 1 || !isOnlyMember) return null;
  // Pods must be able to join while the orchestrator does not answer.
  const wanted = await mode.wanted?.().catch(() => null);
  return wanted?.length === 1
    ? `${name} admits no member, because it is the only pod of its StatefulSet, and ${RISK}. Scale the StatefulSet up first`
    : null;
}

/**
 * Checks the flags of a node with data. Throws a {@link MembershipError} if the node has other members, and flags that
 * name no peer are its usual ones. That is so if it began its cluster alone, or if they say `--expect 1`. Any other
 * node had better flags when it became a member, and gets a warning.
 */
export function checkLoneFlags(
  options: Flags & Pick<MembershipOptions, 'address' | 'onWarning'>,
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
): void {
  const { name, mode, address, onWarning } = options;
  const members = storedMembers(memberIdentity, configuration);
  if (!formsAlone(mode) || members.length < 2) return;
  const entryOf = (id: string): ListEntry => [
    roleOfUnstarted(id) === null ? nameOf(id) : null,
    isNamed(id, name)
      ? address()
      : (configuration?.addresses[id as NodeId] ?? memberIdentity.addresses[id] ?? null),
  ];
  const message = `${name} has other members, but ${explain(options, members.map(entryOf))}`;
  if (started(members).length > 1 && (mode.kind === 'expected' || beganAlone(memberIdentity)))
    throw new MembershipError('contradiction', message);
  onWarning('no_peer_named', message);
}

/** The refusal for an empty node with `--expect 1` that has found other nodes. */
export function expectsTooFew(found: readonly string[]): MembershipError {
  return new MembershipError(
    'contradiction',
    `this node has found ${found.join(', ')}, but with --expect 1 it ${RISK}. ${RAISE_EXPECT} on every node`,
  );
}

const RISK = 'would form a second, empty cluster if it lost its disk';
const RAISE_EXPECT = 'Raise --expect to the number of nodes';

function explain({ name, mode, remedies }: Flags, nodes: readonly ListEntry[]): string {
  if (mode.kind === 'expected')
    return `it was started with --expect 1, and ${RISK}. ${RAISE_EXPECT}, and restart ${name}`;
  // A member and its successor have the same name, which a list may contain only once.
  const list = new Map(nodes.map(([other, address]) => [other ?? 'NAME', address ?? 'HOST:PORT']));
  return (
    `it was started without the address of any other node, and ${RISK}. ` +
    `Restart ${name} with ${remedies.cluster} ${[...list].map((entry) => entry.join('=')).join(',')}`
  );
}

/** Whether the node was the only founder, or the first node of a restored or recovered cluster. */
function beganAlone({ id, founders, replaces }: MemberIdentity): boolean {
  return Object.keys(founders).length === 1 || (replaces !== null && nameOf(replaces) === nameOf(id));
}
