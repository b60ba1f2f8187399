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
  /**
   * A unique id, which no two data directories ever share. It is a name such as `n2`, with a suffix as in
   * `n2..k3f9x2ab` for a node that joined later.
   */
  readonly id: string;
  /** The name that the node was started with; empty until it has started. */
  readonly name: string;
  readonly role: MemberRole;
  /** Whether the member is the leader. */
  readonly leader: boolean;
  /** The address at which the other nodes reach the member, as `host:port`. Null if it is not known. */
  readonly peerAddress: string | null;
  /** The URL at which clients reach the member. Null if it is not known. */
  readonly clientUrl: string | null;
  /** Whether the member responds to the leader. */
  readonly active: boolean;
  /** The index of the last log entry that the member is known to have. Null if the leader does not know yet. */
  readonly match: number | null;
  /** The last log entry of the leader. */
  readonly last: number;
  /** How many log entries the member lacks. Null if the leader does not know yet. */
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

/** Finds a member by its id, or by its name if no other member has the same name. */
export function findMember({ members }: Members, text: string): Member | undefined {
  const named = members.filter(({ name }) => name === text);
  return members.find(({ id }) => id === text) ?? (named.length === 1 ? named[0] : undefined);
}
