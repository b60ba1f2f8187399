import { isNodeId } from '@seaworthy/core';
import { z } from 'zod';

import { CHANGE_REFUSALS, MembershipError, type ChangeRefusal } from './errors.ts';
import { RANDOM_ID } from './member-record.ts';

/*
 * What nodes ask each other besides Raft, whether they are members or not yet. Everything is JSON; fields that a later
 * release adds are let through.
 */
const id = z.string().refine(isNodeId, 'expected a node id');
const life = z.string().regex(RANDOM_ID);
const address = z.string().min(3).max(300);
const role = z.enum(['voter', 'learner']);

/** Changes of the members that a follower passes on to the leader. */
const change = z.discriminatedUnion('type', [
  z.object({ type: z.literal('list') }),
  /** A node without data asks to be taken in. */
  z.object({
    type: z.literal('admit'),
    name: id,
    life,
    address,
    role,
    replaces: z.string().nullable(),
  }),
  /** An operator asks to take in the node that waits at an address; with `unstarted`, also one that will be started there. */
  z.object({
    type: z.literal('add'),
    address,
    role,
    replaces: z.string().nullable(),
    unstarted: z.boolean().optional(),
  }),
  /** An operator says where a member is to be looked for. */
  z.object({ type: z.literal('move'), id: z.string(), address }),
  z.object({ type: z.literal('promote'), id: z.string(), replaces: z.string().nullable() }),
  z.object({ type: z.literal('remove'), id: z.string() }),
  z.object({ type: z.literal('lead'), to: z.string().nullable() }),
]);

export type Change = z.infer<typeof change>;

const question = z.discriminatedUnion('ask', [
  z.object({ ask: z.literal('who') }),
  /** `relayed`: another node passed it on; whoever does not lead refuses it then. */
  z.object({ ask: z.literal('change'), relayed: z.boolean(), change }),
  /** A member that is about to start asks what is remembered of it. */
  z.object({ ask: z.literal('remember'), id }),
  /** A leader takes whoever listens at the address of a silent member for that member. */
  z.object({ ask: z.literal('claim'), id, by: id, identity: z.string() }),
  /** Somebody watches the cluster, and has heard of all events up to `since`. */
  z.object({ ask: z.literal('look'), since: z.int() }),
  /** A leader invites a node that waits to be added. */
  z.object({ ask: z.literal('join'), addresses: z.array(address), role, replaces: z.string().nullable() }),
]);

export type PeerRequest = z.infer<typeof question>;

/** Reads a question. Throws if it is none that this release knows. */
export function parsePeerRequest(value: unknown): PeerRequest {
  const parsed = question.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new MembershipError(
    'invalid_request',
    `unknown request: ${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`,
  );
}

const who = z.object({
  name: id,
  life,
  release: z.string(),
  /** Where its peers reach it. */
  address,
  place: z
    .object({
      id,
      identity: z.string(),
      founders: z.record(z.string(), z.string()),
      removed: z.boolean(),
    })
    .nullable(),
  /** What it waits for: the names of all that shall begin the cluster, or how many; null where it is to join or to be added. */
  party: z.union([z.array(z.string()), z.int()]).nullable(),
  /** Who is without data, too, as far as it has heard: lives by names, its own among them. */
  sees: z.record(z.string(), z.string()),
  /** The newest committed members that it knows, with their addresses, and the index of their configuration. */
  members: z.object({ index: z.int(), addresses: z.record(z.string(), z.string().nullable()) }).nullable(),
  leader: z.string().nullable(),
});

/** What a node says of itself. */
export type PeerInfo = z.infer<typeof who>;

export function parsePeerInfo(value: unknown): PeerInfo {
  return who.parse(value);
}

const memory = z.object({
  /** Who remembers. */
  name: id,
  identity: z.string(),
  /** The newest start that was seen. */
  seen: z.object({ count: z.int(), start: z.string() }).nullable(),
  /** Up to where the member is known to have had what is committed. */
  committed: z.int(),
  /** What it has acknowledged to this leader. */
  acknowledged: z.object({ term: z.int(), lastIndex: z.int(), lastTerm: z.int() }).optional(),
  /** Where it is reached. */
  address: z.string().nullable(),
});

/** What a member remembers of another. */
export type PeerRecord = z.infer<typeof memory>;

export function parsePeerRecord(value: unknown): PeerRecord {
  return memory.parse(value);
}

const admission = z.object({
  id,
  identity: z.string(),
  index: z.int(),
  addresses: z.record(z.string(), z.string()),
  names: z.array(z.string()),
  replaces: id.nullable(),
});

/** What a node is told that was taken in. */
export type Admission = z.infer<typeof admission>;

export function parseAdmission(value: unknown): Admission {
  return admission.parse(value);
}

const refusal = z.object({ refused: z.enum(CHANGE_REFUSALS), message: z.string() });

/** Refusals travel as answers, so that their codes do. */
export function encodeRefusal(code: ChangeRefusal, message: string): unknown {
  return { refused: code, message };
}

/** Gives an answer back, or throws the refusal that it is. */
export function unlessRefused(answer: unknown): unknown {
  const parsed = refusal.safeParse(answer);
  if (parsed.success) throw new MembershipError(parsed.data.refused, parsed.data.message);
  return answer;
}
