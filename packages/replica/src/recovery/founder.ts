import { nodeId, type LogIndex, type LogPosition, type NodeId, type Random } from '@seaworthy/core';

import { laterId, nameOf, randomId } from '../membership/member-id.ts';
import type { Note } from '../membership/member-record-store.ts';
import { encodeRecord, newRecord, type MemberIdentity } from '../membership/member-record.ts';
import type { Survivor } from './survivor.ts';

/** The node whose data starts a new cluster. */
export interface Founder {
  readonly name: string;
  /** The node's member id in the old cluster. */
  readonly member: NodeId;
  /** Names that the configured list of members may still contain. */
  readonly names: readonly string[];
  /**
   * The id of the lost cluster. It lets the other survivors of that cluster find out that they are no longer needed.
   */
  readonly predecessor?: string | undefined;
  /**
   * Whether the node began the cluster because it found no data, and not on an operator's command. It may merely have
   * lost its disk, so it becomes an ordinary founder, which stops if its former cluster claims it.
   */
  readonly isUnattended?: boolean | undefined;
}

/**
 * Makes a survivor the founder of a new cluster. `otherNames` is added to the member names that are known from the
 * survivor's data.
 */
export function founderOf(
  { name, member, members, place, identity, isHalfDone }: Survivor,
  otherNames: Iterable<string>,
): Founder {
  const { voters = [], learners = [], outgoing = [] } = members ?? {};
  const known = [...voters, ...learners, ...outgoing].map(nameOf);
  const names = [...new Set([name, ...(place?.names ?? []), ...known, ...otherNames])];
  const predecessor = isHalfDone ? place?.succeeds?.identity : (identity ?? undefined);
  return { name, member, names, predecessor };
}

/**
 * Gives the founder a new member id in a new cluster. The caller then stores the new cluster's first configuration at
 * the index `since`.
 *
 * The order of these two steps matters. After a crash between them, the old cluster rejects the node as foreign, and
 * the node cannot act alone because its log does not make it a voter. In the opposite order, a crash would leave a
 * member of the old cluster with an entry whose index and term its peers may have used for a different entry. That
 * would break Raft's Log Matching property.
 */
export async function recordFounder(
  note: Note,
  { name, member, names, predecessor, isUnattended = false }: Founder,
  kept: LogPosition,
  since: LogIndex,
  random: Random,
): Promise<MemberIdentity> {
  const directoryId = randomId(random);
  const place: MemberIdentity = {
    id: isUnattended ? nodeId(name) : laterId(name, directoryId),
    identity: randomId(random),
    founders: isUnattended ? { [name]: directoryId } : {},
    addresses: {},
    since,
    wants: 'voter',
    replaces: isUnattended ? null : member,
    names,
    removed: false,
    succeeds: predecessor === undefined ? undefined : { identity: predecessor, ...kept },
  };
  await note.write(encodeRecord({ ...newRecord(directoryId), place }));
  return place;
}
