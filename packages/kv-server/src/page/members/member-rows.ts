import { isSilent, summaryOf } from '../headline.ts';
import type { Frame } from '../recording.ts';

/** An entry of `GET /v1/members`. */
export interface Member {
  readonly id: string;
  /** Empty until the member's node has been started. */
  readonly name: string;
  readonly role: 'voter' | 'learner' | 'leaving';
  readonly peerAddress: string | null;
  readonly clientUrl: string | null;
}

export interface MemberRow {
  readonly id: string;
  readonly role: Member['role'] | 'leader';
  readonly state: 'up' | 'cut off' | 'no response' | 'not started';
  readonly peerAddress: string | null;
  readonly clientUrl: string | null;
  /** The number of committed entries that the member's log lacks, or null if that is not known. */
  readonly lag: number | null;
  readonly release: string | null;
  readonly syncMs: number | null;
}

/**
 * The members in a frame. `listed` supplies the information that the feed lacks: the addresses, and which members are
 * leaving or were never started.
 */
export function memberRowsOf(frame: Frame, listed: readonly Member[]): readonly MemberRow[] {
  const { leader, voters, up, cutOff } = summaryOf(frame);
  const statuses = up.flatMap((node) => frame.nodes.get(node)?.look?.status ?? []);
  const leading = leader === null ? undefined : frame.nodes.get(leader)?.look?.status;
  const commit = leading?.commit ?? Math.max(0, ...statuses.map((status) => status.commit));
  const rows = [...frame.nodes].map(([node, sample]): MemberRow => {
    const status = sample.look?.status;
    const id = status?.node ?? node;
    const member = listed.find((each) => each.id === id);
    const isUp = status !== undefined && !isSilent(sample, frame.at);
    // Also use the leader's record of this member's progress. It was taken at the same instant as the leader's commit
    // index, unlike the member's own report.
    const match = leading?.peers.find((peer) => peer.id === id)?.match ?? 0;
    const held = Math.max(match, status?.last ?? 0);
    const role = voters.includes(node) || voters.length === 0 ? 'voter' : 'learner';
    return {
      id,
      role: node === leader ? 'leader' : member?.role === 'leaving' ? 'leaving' : role,
      state:
        member?.name === ''
          ? 'not started'
          : !isUp
            ? 'no response'
            : cutOff.includes(node)
              ? 'cut off'
              : 'up',
      peerAddress: member?.peerAddress ?? null,
      clientUrl: member?.clientUrl ?? null,
      lag: isUp ? Math.max(0, commit - held) : null,
      release: status?.version ?? null,
      syncMs: isUp ? (status.syncMs ?? null) : null,
    };
  });
  return rows.sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Describes how removing a member would affect the cluster's fault tolerance. */
export function effectOfRemoving(removed: MemberRow, rows: readonly MemberRow[]): string {
  if (removed.role === 'learner') return 'It has no vote, so the majority stays as it is.';
  const voters = rows.filter(({ id, role }) => id !== removed.id && (role === 'voter' || role === 'leader'));
  const spare = voters.filter(({ state }) => state === 'up').length - Math.floor(voters.length / 2) - 1;
  if (spare < 0) return 'Too few of the other voters respond, so the cluster will refuse this.';
  const left = voters.length === 1 ? 'One voter remains' : `${voters.length} voters remain`;
  return `${left}, and ${spare === 0 ? 'the next failure stops the cluster' : `${spare} may fail`}.`;
}
