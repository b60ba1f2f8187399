// The one place that reads old membership data. Release 0.1.0 took its members from flags, so its directories have a
// log but no member record. Such a directory gets a record at its first start, and is an ordinary directory from then
// on. The only trace is an empty cluster identity: each member adopts its data alone, so the members cannot choose a
// random identity together.
import type { Configuration, NodeId, Random } from '@seaworthy/core';

import { MembershipError } from './errors.ts';
import { randomId } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import type { MemberIdentity } from './member-record.ts';
import { checkList } from './stale-data-check.ts';
import type { StoredState } from './stored-state.ts';
import type { MembershipOptions } from './types.ts';

export interface AdoptOptions extends MembershipOptions {
  readonly record: MemberRecordStore;
  /** Rejects if another cluster counts this node as a member. */
  readonly detectPeers: () => Promise<void>;
}

/** Whether a directory without a member record holds data, as opposed to being new. */
export function holdsLegacyData(stored: StoredState, record: MemberRecordStore): boolean {
  // A repair gives even an empty log a term, so the log no longer looks blank. If it were mistaken for legacy data, the
  // node would vote under the id of its predecessor.
  return !stored.isBlank && !(stored.isRepairedToNothing && record.hasWaited);
}

/** Stores an identity for the directory, and returns it. Rejects with a {@link MembershipError}. */
export async function adoptLegacyData(options: AdoptOptions, stored: StoredState): Promise<MemberIdentity> {
  const { name, listed, random, address, adoptsLegacyData, record, detectPeers } = options;
  if (!adoptsLegacyData)
    throw new MembershipError(
      'contradiction',
      'this directory contains a log, but its file "note" does not say which member it belongs to. Start with an empty directory: the node then rejoins as a new member',
    );
  if (stored.configuration === null && listed.size < 2) {
    checkVote(name, stored.votedFor);
    await detectPeers();
  }
  const memberIdentity = identityOfLegacyData(name, stored.configuration, listed, random);
  checkList(memberIdentity, stored.configuration, listed, address());
  await record.saveIdentity(memberIdentity);
  return memberIdentity;
}

/** If the log has no configuration, the members are taken from the flags one last time. */
function identityOfLegacyData(
  name: string,
  configuration: Configuration | null,
  listed: ReadonlyMap<string, string>,
  random: Random,
): MemberIdentity {
  const others = (configuration === null ? [] : membersOf(configuration)).filter((id) => id !== name);
  const members = configuration === null ? [...listed.keys()] : [name, ...others];
  return {
    id: name as NodeId,
    // A single node has nobody to agree with, so it gets a random identity. If it turns out to have peers after all,
    // the new identity keeps them from accepting it.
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
function checkVote(name: string, votedFor: string | null): void {
  if (votedFor === null || votedFor === name) return;
  throw new MembershipError(
    'contradiction',
    `this directory contains data of a cluster with ${votedFor} and possibly others; list all members in --cluster`,
  );
}
