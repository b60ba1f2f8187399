import { isNamed } from '../member-id.ts';
import type { MemberIdentity } from '../member-record.ts';
import type { PeerInfo } from '../peer-requests.ts';
import { beganUnattended } from '../precedence.ts';

type Position = NonNullable<PeerInfo['log']>;

/** A data directory that its cluster no longer needs, so that the node may join again without it. */
export interface ObsoleteData {
  /**
   * `removed` means that the cluster works without this member. `recovered` means that a cluster made by `recover` has
   * this member's whole log.
   */
  readonly reason: 'removed' | 'recovered';
  /** The id of the cluster that the data belong to. */
  readonly identity: string;
  readonly member: string;
}

/** A node with data that has no leader. */
export interface Leaderless {
  readonly name: string;
  readonly member: Pick<MemberIdentity, 'id' | 'identity' | 'since' | 'removed'>;
  /** The end of its log, or undefined if part of the log was lost to damage. */
  readonly log: Position | undefined;
  /** Empty if Raft does not run. */
  readonly voters: readonly string[];
  /** The voters that were scaled away. */
  readonly surplus: readonly string[];
}

/**
 * Judges from the answers of the other nodes whether this node's data are obsolete. If they are not, returns what the
 * node is waiting for, or null if there is nothing to report.
 */
export function judgeData(self: Leaderless, others: readonly PeerInfo[]): ObsoleteData | string | null {
  const { id, identity, since, removed } = self.member;
  const leader = others.find((who) => who.place?.identity === identity && who.leader === who.place.id);
  const members = leader?.members ?? null;
  // A leader has every committed entry, so if its committed configuration lacks this node, the node was removed.
  if (members !== null && members.index >= since && !Object.hasOwn(members.addresses, id))
    return { reason: 'removed', identity, member: id };
  if (leader !== undefined) return null;
  const successor = others.find((who) => who.place?.succeeds?.identity === identity);
  const kept = successor?.place?.succeeds;
  if (successor !== undefined && kept !== undefined) {
    if (successor.leader === null) return `waits for the cluster that was recovered on ${successor.name}`;
    if (self.log !== undefined && compare(self.log, kept) <= 0)
      return { reason: 'recovered', identity, member: id };
    return (
      `may have acknowledged writes that the cluster recovered on ${successor.name} lacks: its log ends at ${describe(self.log)}, ` +
      `and the recovery kept ${describe(kept)}. To give them up, empty its directory`
    );
  }
  const stranger = others.find(({ place, leader }) => leader !== null && place?.identity !== identity);
  if (stranger !== undefined && beganUnattended(stranger))
    return (
      `has data of a different cluster than ${stranger.name} belongs to, and keeps them. ${stranger.name} may have lost its disk and formed a new cluster. ` +
      "Start the other members of this node's cluster, or recover it from this node"
    );
  if (stranger !== undefined)
    return `has data of a different cluster than ${stranger.name} belongs to, and keeps them. To join that cluster, empty its directory`;
  if (removed) return 'was removed from its cluster, and keeps its data until that cluster has a leader';
  return whyNoMajority(self, others);
}

function whyNoMajority(self: Leaderless, others: readonly PeerInfo[]): string | null {
  const { voters, surplus } = self;
  const isBlocking = (absent: readonly string[]): boolean => 2 * absent.length >= voters.length;
  const survivors = others.filter(({ place }) => place?.identity === self.member.identity);
  const absent = voters.filter(
    (id) => id !== self.member.id && !survivors.some(({ place }) => place?.id === id),
  );
  if (voters.length === 0 || !isBlocking(absent)) return null;
  const lost = absent.filter((id) => others.some(({ name }) => isNamed(id, name)));
  const silent = absent.filter((id) => !lost.includes(id));
  if (!isBlocking(lost)) {
    const scaledAway = silent.filter((id) => surplus.includes(id));
    const remedy =
      scaledAway.length === 0
        ? ''
        : `. Scale up again: ${scaledAway.join(', ')} stopped without being removed from the cluster`;
    return `waits for a majority of the ${voters.length} voters; no answer from ${silent.join(', ')}${remedy}`;
  }
  const [best] = [self, ...survivors]
    .flatMap(({ name, log }) => (log === undefined ? [] : [{ name, log }]))
    .sort((a, b) => compare(b.log, a.log) || (a.name < b.name ? -1 : 1));
  const scope = silent.length === 0 ? 'The' : 'Of the nodes that answer, the';
  return [
    `cannot get a leader: ${lost.length} of the ${voters.length} voters have lost their data (${lost.join(', ')})`,
    ...(silent.length === 0 ? [] : [`Start ${silent.join(', ')} first, which may have later writes`]),
    ...(best === undefined ? [] : [`${scope} latest log is on ${best.name} (${describe(best.log)})`]),
    'If the data are gone for good, run `seaworthy-server recover DIRECTORY --yes --at-next-start` there, and restart that node',
  ].join('. ');
}

/**
 * Orders logs as Raft does (§5.4.1). The more up-to-date of two logs has every committed entry that the other log has.
 */
function compare(a: Position, b: Position): number {
  return a.term - b.term || a.index - b.index;
}

function describe(position: Position | undefined): string {
  return position === undefined ? 'damage' : `term ${position.term}, index ${position.index}`;
}
