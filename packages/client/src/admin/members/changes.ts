import { invalidArgument } from '../../errors.ts';
import { parsePeerAddress, type Endpoint } from '../../system/endpoint.ts';
import { JsonFields } from '../http/json-fields.ts';
import { findMember, readMember, readMembers, type Member, type Members } from './member.ts';

export const MEMBERS_PATH = '/v1/members';

/** A membership change: its HTTP request, and how to recognize that it took effect. */
export interface Change<Result> {
  readonly method: 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: object;
  /** Reads the answer. */
  readonly read: (endpoint: Endpoint, body: unknown) => Result;
  /**
   * The change's result if the member list `now` shows that it took effect; otherwise undefined.
   * Used after a lost response.
   */
  readonly seen: (now: Members, before: Members) => Result | undefined;
}

interface Addition {
  readonly role: string;
  readonly replaces: string | undefined;
  readonly unstarted?: boolean | undefined;
}

export function addition(address: string, { role, replaces, unstarted = false }: Addition): Change<Member> {
  const peerAddress = parsePeerAddress(address);
  if (role !== 'voter' && role !== 'learner')
    throw invalidArgument(`expected role to be voter or learner, got ${JSON.stringify(role)}`);
  return {
    method: 'POST',
    path: MEMBERS_PATH,
    body: {
      address: peerAddress,
      role,
      ...(replaces === undefined ? {} : { replaces: checkId(replaces) }),
      ...(unstarted ? { unstarted } : {}),
    },
    read: (endpoint, body) =>
      readMember(new JsonFields(endpoint, 'the answer', body).object('member', 'a member')),
    seen: ({ members }, before) => {
      const known = new Set(before.members.map(({ id }) => id));
      return members.find((member) => member.peerAddress === peerAddress && !known.has(member.id));
    },
  };
}

export function removal(id: string): Change<Members> {
  return {
    method: 'DELETE',
    path: pathOf(id),
    read: readMembers,
    seen: (now, before) => {
      const gone = findMember(before, id);
      return gone === undefined || findMember(now, gone.id) !== undefined ? undefined : now;
    },
  };
}

export function promotion(id: string): Change<Members> {
  return {
    method: 'POST',
    path: `${pathOf(id)}/promote`,
    read: readMembers,
    seen: (now) => (findMember(now, id)?.role === 'voter' ? now : undefined),
  };
}

/** The result of a leadership transfer. */
export interface LeaderResult {
  /** The new leader's member id. */
  readonly leader: string;
}

export function leaderMove(to: string | undefined): Change<LeaderResult> {
  return {
    method: 'POST',
    path: '/v1/leader',
    body: to === undefined ? {} : { to: checkId(to) },
    read: (endpoint, body) => ({ leader: new JsonFields(endpoint, 'the answer', body).text('leader') }),
    seen: (now, before) => {
      const { leader } = now;
      const moved = to === undefined ? leader !== before.leader : leader === findMember(now, to)?.id;
      return leader !== null && moved ? { leader } : undefined;
    },
  };
}

/** Validates and trims the id or name of a member. */
export function checkId(id: unknown): string {
  // `.` and `..` have a special meaning in a URL path.
  if (typeof id !== 'string' || id.trim() === '' || id === '.' || id === '..')
    throw invalidArgument(`expected the id or name of a member, got ${JSON.stringify(id)}`);
  return id.trim();
}

function pathOf(id: string): string {
  return `${MEMBERS_PATH}/${encodeURIComponent(checkId(id))}`;
}
