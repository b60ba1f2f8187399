import type { Configuration, LogPosition, NodeId } from '@seaworthy/core';

import type { Remedies } from '../util/remedies.ts';
import { lacks, type LogState } from './acknowledged.ts';
import { isBefore } from './commit-marks.ts';
import { MembershipError } from './errors.ts';
import { descends, type IncarnationHistory } from './incarnation-history.ts';
import { isNamed, started } from './member-id.ts';
import type { MemberIdentity } from './member-record.ts';
import {
  parsePeerRecord,
  parsePeerInfo,
  unlessRefused,
  type PeerRecord,
  type PeerRequest,
  type PeerInfo,
} from './peer-requests.ts';
import { givesWay } from './precedence.ts';
import { storedMembers } from './stored-state.ts';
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

type PeerCheckOptions = Pick<MembershipOptions, 'remedies' | 'onWarning'> &
  Pick<StaleDataCheckOptions, 'send'>;
type ListCheckOptions = PeerCheckOptions & Pick<MembershipOptions, 'name' | 'listed'>;

/**
 * Checks whether the nodes at `addresses`, which the flags name, belong to another cluster than the data directory. If
 * so, it rejects with a {@link MembershipError} if this node must give way, and otherwise warns.
 */
export async function checkNamedNodes(
  { send, remedies, onWarning }: PeerCheckOptions,
  own: MemberIdentity,
  configuration: Configuration | null,
  addresses: readonly string[],
): Promise<void> {
  const met = await Promise.all(
    addresses.map(async (address) => ({ address, who: await requestInfo(send, address).catch(() => null) })),
  );
  const settled = met.flatMap(({ address, who }) =>
    who?.place?.removed === false ? [{ address, who }] : [],
  );
  if (settled.some(({ who }) => who.place?.identity === own.identity)) return;
  const winner = settled.find(({ who }) => givesWay(own, storedMembers(own, configuration), who));
  const other = winner ?? settled[0];
  if (other === undefined) return;
  const conflict = `this directory contains ${own.id} of a different cluster than ${other.who.name} at ${other.address}`;
  if (winner !== undefined)
    throw new MembershipError(
      'contradiction',
      `${conflict}. To use this data, ${remedies.keepData}. To give it up and join that cluster, move it away and start with an empty directory`,
    );
  onWarning(
    'rival_cluster',
    `${conflict}, which may have lost its disk and formed a new cluster. This node keeps its data and its cluster. Stop ${other.who.name}, or correct the address`,
  );
}

/**
 * Checks the listed nodes with {@link checkNamedNodes}. This check is for programs whose list may name nodes that have
 * not joined yet. In such a list, an unknown name proves nothing, so the nodes themselves must be asked.
 */
export async function checkListedNodes(
  options: ListCheckOptions,
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
): Promise<void> {
  const { name, listed, send } = options;
  const others = [...listed].filter(([other]) => other !== name);
  const addresses = others.map(([, address]) => address);
  await checkNamedNodes(options, memberIdentity, configuration, addresses);
  const { members, strangers } = compareList(memberIdentity, configuration, listed);
  if (members.length === 1)
    await checkNewcomers(
      { ...memberIdentity, send },
      new Map(others.filter(([other]) => strangers.includes(other))),
    );
}

/**
 * Checks the listed nodes of a node that is the only voter, and so accepts writes without any peer. Call it once this
 * node answers `who`, so that if two such nodes start together, at least one sees the other.
 */
export async function checkRivals(
  options: ListCheckOptions & Pick<MembershipOptions, 'listAddsMembers'>,
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
): Promise<void> {
  const { name, listed, listAddsMembers } = options;
  const isSuccessor = memberIdentity.since > 0 && configuration?.voters.join() === memberIdentity.id;
  const { strangers } = compareList(memberIdentity, configuration, listed);
  const suspects = [...listed].filter(([other]) =>
    listAddsMembers ? isSuccessor && other !== name : strangers.includes(other),
  );
  const addresses = suspects.map(([, address]) => address);
  await checkNamedNodes(options, memberIdentity, configuration, addresses);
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
  const members = storedMembers(memberIdentity, configuration);
  const strangers = [...listed.keys()].filter(
    (name) => !memberIdentity.names.includes(name) && !members.some((id) => isNamed(id, name)),
  );
  return { members, strangers };
}

/**
 * A `--cluster` list may be outdated, but cannot add members. Throws a {@link MembershipError} if it names a new
 * node. The only member of a cluster is exempt, because it must name a peer before it admits one.
 */
export function checkList(
  memberIdentity: MemberIdentity,
  configuration: Configuration | null,
  listed: ReadonlyMap<string, string>,
  address: string,
): void {
  const { members, strangers } = compareList(memberIdentity, configuration, listed);
  if (strangers.length === 0 || started(members).length < 2) return;
  throw new MembershipError(
    'contradiction',
    `this directory contains ${memberIdentity.id} of a cluster with the members ${members.join(', ')}, but --cluster lists ${[...listed.keys()].join(', ')}. ` +
      `--cluster cannot add ${strangers.join(', ')}. To add new nodes, remove them from this list and start each of them with --join ${address}. ` +
      'If they already form a cluster, this directory does not belong to it: start with an empty one to join them',
  );
}
