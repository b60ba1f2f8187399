import type { Configuration, LogPosition, NodeId } from '@seaworthy/core';

import type { Remedies } from '../util/remedies.ts';
import { lacks, type LogState } from './acknowledged.ts';
import { isBefore } from './commit-marks.ts';
import { MembershipError } from './errors.ts';
import { descends, type IncarnationHistory } from './incarnation-history.ts';
import { isNamed } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberIdentity } from './member-record.ts';
import {
  parsePeerRecord,
  parsePeerInfo,
  unlessRefused,
  type PeerRecord,
  type PeerRequest,
  type PeerInfo,
} from './peer-requests.ts';
import type { MembershipOptions } from './types.ts';

export interface StaleDataCheckOptions {
  readonly id: NodeId;
  readonly identity: string;
  readonly directoryId: string;
  readonly starts: IncarnationHistory;
  /** Undefined if part of the log was lost to damage. */
  readonly logState: LogState | undefined;
  /**
   * The last entry of the log. Undefined if entries may be missing for another reason than a rollback, such as damage
   * or unsynced writes.
   */
  readonly endOfLog: LogPosition | undefined;
  /** Possible addresses of the other members. */
  readonly others: readonly string[];
  /** This member's previous addresses. */
  readonly own: readonly string[];
  readonly remedies: Remedies;
  /** Sends a request to a peer. If the peer does not answer in time, it checks this node later, in the handshake. */
  readonly send: (address: string, request: PeerRequest) => Promise<unknown>;
}

/**
 * Detects a rolled-back or cloned directory before a member starts. It asks the peers what they have seen of the
 * member, and whether the member is already running. Rejects with a {@link MembershipError}.
 *
 * The check in the handshake is not enough. Peers that have seen newer data would reject a node that runs on an old
 * directory. The other peers, however, would record that node as the newest incarnation, and would later reject the
 * correct directory.
 */
export async function checkStaleData(options: StaleDataCheckOptions): Promise<void> {
  const { id, identity, starts, logState, endOfLog, others, own, remedies } = options;
  const answers = await Promise.all(others.map((address) => requestRecord(options, address)));
  const records = answers.filter((record): record is PeerRecord => record?.identity === identity);
  const reported = records.flatMap(({ address }) => (address === null ? [] : [address]));
  const candidates = [...new Set([...own, ...reported])];
  const running = await Promise.all(candidates.map((address) => runsAt(options, address)));
  const twin = candidates.find((_, position) => running[position]);
  if (twin !== undefined)
    throw new MembershipError(
      'contradiction',
      `${id} is already running at ${twin}, and this directory is a copy. To move the node here, stop the other process and copy the directory again. ` +
        `To add a member, start with an empty directory and another ${remedies.nodeId}`,
    );
  for (const { name, seen, committed, acknowledged, stored } of records) {
    const isBehind =
      committed > (logState?.lastIndex ?? Infinity) ||
      lacks(logState, acknowledged) ||
      (endOfLog !== undefined && stored !== undefined && isBefore(endOfLog, stored));
    if (isBehind || (seen !== null && !descends(starts, seen))) throw outdated(name, remedies);
  }
}

/**
 * Rejects with a {@link MembershipError} if `--join` names another cluster than the one in the data
 * directory.
 */
export async function checkJoinTarget(
  { id, identity, send, remedies }: Pick<StaleDataCheckOptions, 'id' | 'identity' | 'send' | 'remedies'>,
  join: readonly string[],
): Promise<void> {
  const met = await Promise.all(
    join.map(async (address) => ({ address, who: await requestInfo(send, address).catch(() => null) })),
  );
  const settled = met.filter(({ who }) => who?.place?.removed === false);
  const [other] = settled;
  if (other === undefined || settled.some(({ who }) => who?.place?.identity === identity)) return;
  throw new MembershipError(
    'contradiction',
    `this directory contains ${id} of a different cluster than ${other.who?.name} at ${other.address}, which ${remedies.join} names. ` +
      `To join that cluster, start with an empty directory; to use this data, ${remedies.keepData}`,
  );
}

/**
 * Rejects with a {@link MembershipError} if the listed nodes belong to a different cluster than the data directory.
 * This check is for programs whose list may name nodes that have not joined yet. In such a list, an unknown name proves
 * nothing, so the nodes themselves must be asked.
 */
export async function checkListedNodes(
  {
    name,
    listed,
    remedies,
    send,
  }: Pick<MembershipOptions, 'name' | 'listed' | 'remedies'> & Pick<StaleDataCheckOptions, 'send'>,
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
): Promise<void> {
  const self = { ...memberIdentity, send, remedies };
  const others = [...listed].filter(([other]) => other !== name);
  await checkJoinTarget(
    self,
    others.map(([, address]) => address),
  );
  const { members, strangers } = compareList(memberIdentity, configuration, listed);
  if (members.length === 1)
    await checkNewcomers(self, new Map(others.filter(([other]) => strangers.includes(other))));
}

/**
 * Rejects with a {@link MembershipError} if this node is the only member of a restored or recovered cluster, and a
 * listed node belongs to another cluster. Call it once this node answers `who`, so that if two such nodes start
 * together, at least one sees the other.
 */
export async function checkRivals(
  {
    name,
    listed,
    remedies,
    send,
  }: Pick<MembershipOptions, 'name' | 'listed' | 'remedies'> & Pick<StaleDataCheckOptions, 'send'>,
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
): Promise<void> {
  if (memberIdentity.since === 0 || configuration?.voters.join() !== memberIdentity.id) return;
  const others = [...listed].filter(([other]) => other !== name).map(([, address]) => address);
  await checkJoinTarget({ ...memberIdentity, send, remedies }, others);
}

/**
 * Rejects with a {@link MembershipError} unless each newly listed node is running, and either has no data or belongs to
 * this cluster. The check applies to a node that is the only member of its cluster. Such a member accepts writes
 * without any peer, so without the check, nodes that each ran alone before would continue as separate clusters.
 */
async function checkNewcomers(
  { id, identity, send }: Pick<StaleDataCheckOptions, 'id' | 'identity' | 'send'>,
  newcomers: ReadonlyMap<string, string>,
): Promise<void> {
  const met = await Promise.all(
    [...newcomers.values()].map((address) => requestInfo(send, address).catch(() => null)),
  );
  const doubtful = [...newcomers.keys()].filter((_, position) => {
    const place = met[position]?.place;
    return place !== null && place?.identity !== identity;
  });
  if (doubtful.length === 0) return;
  throw new MembershipError(
    'contradiction',
    `this directory contains a cluster whose only member is ${id}, but \`cluster\` also lists ${doubtful.join(', ')}, which may have data of another cluster. ` +
      'To add them, start them first, with empty directories. If they already form a cluster, start this node with an empty directory to join it',
  );
}

export function outdated(witness: string, remedies: Remedies): MembershipError {
  return new MembershipError(
    'outdated',
    `${witness} has seen newer data of this node than this directory contains: an old copy of the directory was restored, or ` +
      'another process uses a copy of it. Use the newest directory. If it is lost, start with an empty one: ' +
      `the node then rejoins as a new member. If a majority of the members is refused in this way, ${remedies.recover}`,
  );
}

async function requestRecord(
  { id, send }: StaleDataCheckOptions,
  address: string,
): Promise<PeerRecord | null> {
  try {
    return parsePeerRecord(unlessRefused(await send(address, { ask: 'remember', id })));
  } catch {
    return null;
  }
}

/**
 * Whether this member is already running at `address`. This process cannot match itself, because it does not answer
 * `who` yet.
 */
async function runsAt({ id, directoryId, send }: StaleDataCheckOptions, address: string): Promise<boolean> {
  const who = await requestInfo(send, address).catch(() => null);
  return who?.life === directoryId && who.place?.id === id;
}

export async function requestInfo(send: StaleDataCheckOptions['send'], address: string): Promise<PeerInfo> {
  return parsePeerInfo(unlessRefused(await send(address, { ask: 'who' })));
}

/** The members according to the data, and the `strangers`: listed names that no current or former member has had. */
function compareList(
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
