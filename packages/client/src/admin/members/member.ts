import type { Endpoint } from '../../system/endpoint.ts';
import { JsonFields } from '../http/json-fields.ts';

const ROLES = ['voter', 'learner', 'leaving'] as const;

/**
 * A `voter` counts towards majorities. A `learner` receives all data but does not vote. A `leaving` member votes until
 * its removal is complete.
 */
export type MemberRole = (typeof ROLES)[number];

/** One node of a cluster, as its leader knows it. */
export interface Member {
  /** Never used by two data directories: `n2`, or `n2..k3f9x2ab` for one that came later. */
  readonly id: string;
  /** The name that the node was started with; empty until it has started. */
  readonly name: string;
  readonly role: MemberRole;
  /** Whether it leads. */
  readonly leader: boolean;
  /** Where the other nodes reach it, as `host:port`; null where that is not known. */
  readonly peerAddress: string | null;
  /** Where clients reach it; null where that is not known. */
  readonly clientUrl: string | null;
  /** Whether the member responds to the leader. */
  readonly active: boolean;
  /** The last log entry that it is known to have; null where the leader does not know yet. */
  readonly match: number | null;
  /** The last log entry of the leader. */
  readonly last: number;
  /** How many log entries it lacks; null where the leader does not know yet. */
  readonly behind: number | null;
}

/** All nodes of a cluster. */
export interface Members {
  /** The name of the cluster. */
  readonly cluster: string;
  /**
   * Distinguishes the cluster from any other, even of the same name; empty for a cluster created
   * before identities existed.
   */
  readonly identity: string;
  /** The id of the node that leads; null while none does. */
  readonly leader: string | null;
  readonly members: readonly Member[];
}

export function readMembers(endpoint: Endpoint, body: unknown): Members {
  const fields = new JsonFields(endpoint, 'the list of members', body);
  return {
    cluster: fields.text('cluster'),
    identity: fields.text('identity'),
    leader: fields.textOrNull('leader'),
    members: fields.objects('members', 'a member').map(readMember),
  };
}

export function readMember(fields: JsonFields): Member {
  const match = fields.wholeOrNull('match');
  const last = fields.whole('last');
  return {
    id: fields.text('id'),
    name: fields.text('name'),
    role: fields.oneOf('role', ROLES),
    leader: fields.flag('leader'),
    peerAddress: fields.textOrNull('peerAddress'),
    clientUrl: fields.textOrNull('clientUrl'),
    active: fields.flag('active'),
    match,
    last,
    behind: match === null ? null : Math.max(0, last - match),
  };
}

/** The member that `text` names: by its id or, where only one has it, by its name. */
export function findMember({ members }: Members, text: string): Member | undefined {
  const named = members.filter(({ name }) => name === text);
  return members.find(({ id }) => id === text) ?? (named.length === 1 ? named[0] : undefined);
}
