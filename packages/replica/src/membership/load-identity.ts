import type { NodeId } from '@seaworthy/core';

import { discover } from './discover.ts';
import { MembershipError } from './errors.ts';
import { adoptLegacyData, holdsLegacyData, type AdoptOptions } from './legacy-data.ts';
import { checkLoneFlags } from './lone-flags.ts';
import { nameOf } from './member-id.ts';
import { isHalfRecovered, type MemberIdentity } from './member-record.ts';
import { allPeerAddresses } from './peer-addresses.ts';
import {
  checkList,
  checkListedNodes,
  checkNamedNodes,
  checkRivals,
  checkStaleData,
  type StaleDataCheckOptions,
} from './stale-data-check.ts';
import { storedMembers, type StoredState } from './stored-state.ts';

type LoadOptions = AdoptOptions & Pick<StaleDataCheckOptions, 'send' | 'endOfLog'>;

/**
 * The identity stored in the data directory, checked against the options and the peers; null if there is none yet.
 * Rejects with a {@link MembershipError}.
 */
export async function loadIdentity(
  options: LoadOptions,
  stored: StoredState,
): Promise<MemberIdentity | null> {
  const { record } = options;
  const { memberIdentity } = record;
  if (memberIdentity === null)
    return holdsLegacyData(stored, record) ? await adoptLegacyData(options, stored) : null;
  if (memberIdentity.removed && options.rejoins === true) return memberIdentity;
  if (memberIdentity.removed)
    throw new MembershipError(
      'removed',
      `this node, ${memberIdentity.id}, was removed from its cluster. To add it again, ${options.remedies.addAgain}`,
    );
  if (stored.logState && isHalfRecovered(memberIdentity, stored.logState.lastIndex, stored.configuration))
    throw new MembershipError(
      'contradiction',
      `a recovery of this directory was interrupted. ${options.remedies.completeRecovery}`,
    );
  if (options.listAddsMembers) await checkListedNodes(options, memberIdentity, stored.configuration);
  else checkList(memberIdentity, stored.configuration, options.listed, options.address());
  await checkWithPeers(options, memberIdentity, stored);
  checkLoneFlags(options, memberIdentity, stored.configuration);
  return memberIdentity;
}

/**
 * The part of the check of the list that needs this node to answer `who`. A list that has passed is remembered, so
 * that it is never refused later.
 */
export async function acceptList(
  options: LoadOptions,
  memberIdentity: MemberIdentity,
  { configuration }: StoredState,
): Promise<void> {
  await checkRivals(options, memberIdentity, configuration);
  if (options.listAddsMembers) return;
  const names = new Set([...memberIdentity.names, ...options.listed.keys()]);
  if (names.size > memberIdentity.names.length) await options.record.amend({ names: [...names] });
}

/** Runs before any peer learns of this incarnation, so that refusing to start does no harm. */
async function checkWithPeers(
  options: LoadOptions,
  memberIdentity: MemberIdentity,
  { configuration, logState }: StoredState,
): Promise<void> {
  const { listed, mode, remedies, record, send, endOfLog } = options;
  const { id, identity, addresses } = memberIdentity;
  const members = storedMembers(memberIdentity, configuration);
  const whereIs = (member: string): readonly string[] => {
    const known = [listed.get(nameOf(member)), configuration?.addresses[member as NodeId], addresses[member]];
    return known.filter((address) => address !== undefined);
  };
  const ofMembers = members.filter((member) => member !== id).flatMap(whereIs);
  const discovered = await discover(options);
  if (mode.kind === 'joining') await checkNamedNodes(options, memberIdentity, configuration, mode.addresses);
  await checkStaleData({
    id,
    identity,
    directoryId: record.directoryId,
    starts: record.starts,
    logState,
    endOfLog,
    others: allPeerAddresses(options, [...ofMembers, ...Object.values(addresses), ...discovered]),
    own: whereIs(id),
    remedies,
    send,
  });
}
