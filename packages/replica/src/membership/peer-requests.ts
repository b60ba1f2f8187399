import { isNodeId } from '@seaworthy/core/internal';
import { z } from 'zod';

import { marksSchema, positionSchema } from './commit-marks.ts';
import { CHANGE_REFUSALS, MembershipError, type ChangeRefusal } from './errors.ts';
import { RANDOM_ID } from './member-record.ts';

/*
 * Requests between nodes outside Raft, whether they are members yet or not. All are JSON, with the request
 * type in `ask`; fields that a later release adds are tolerated.
 */
const id = z.string().refine(isNodeId, 'expected a node id');
const life = z.string().regex(RANDOM_ID);
const address = z.string().min(3).max(300);
const role = z.enum(['voter', 'learner']);

/** Membership changes, which a follower forwards to the leader. */
const change = z.discriminatedUnion('type', [
  z.object({ type: z.literal('list') }),
  /** A node without data requests admission. `life` is its directory id. */
  z.object({
    type: z.literal('admit'),
    name: id,
    life,
    address,
    role,
    replaces: z.string().nullable(),
  }),
  /** An operator adds the node that is waiting at an address. With `unstarted`, the node need not be running yet. */
  z.object({
    type: z.literal('add'),
    address,
    role,
    replaces: z.string().nullable(),
    unstarted: z.boolean().optional(),
  }),
  /** An operator changes a member's address. */
  z.object({ type: z.literal('move'), id: z.string(), address }),
  z.object({ type: z.literal('promote'), id: z.string(), replaces: z.string().nullable() }),
  z.object({ type: z.literal('remove'), id: z.string() }),
  z.object({ type: z.literal('lead'), to: z.string().nullable() }),
]);

export type Change = z.infer<typeof change>;

/**
 * The identity of the sender's cluster, for requests that a node of another cluster must refuse. A node that has
 * no identity yet sends none.
 */
const identity = z.string().optional();

const peerRequest = z.discriminatedUnion('ask', [
  z.object({ ask: z.literal('who') }),
  /**
   * If `relayed` is set, a follower has already forwarded the change, so a receiver that is not the leader refuses it.
   */
  z.object({ ask: z.literal('change'), relayed: z.boolean(), identity, change }),
  /** A starting member asks what the receiver remembers about it, for the stale-data check. */
  z.object({ ask: z.literal('remember'), id }),
  /** The leader `by` reports which committed entries the voters have stored. */
  z.object({ ask: z.literal('marks'), by: id, identity: z.string(), marks: marksSchema }),
  /**
   * For the split-brain guard. The member `by` sends this to the address of the unresponsive member `id`, to tell
   * whichever node is there that the cluster expects that member. `address` is the sender's own.
   */
  z.object({ ask: z.literal('claim'), id, by: id, identity: z.string(), address: address.optional() }),
  /** Requests a node report with the events after number `since`. */
  z.object({ ask: z.literal('look'), identity, since: z.int() }),
  /** A leader invites a node that waits to be added. */
  z.object({ ask: z.literal('join'), addresses: z.array(address), role, replaces: z.string().nullable() }),
]);

export type PeerRequest = z.infer<typeof peerRequest>;

/** Parses a request. Throws if this release does not know it. */
export function parsePeerRequest(value: unknown): PeerRequest {
  const parsed = peerRequest.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new MembershipError(
    'invalid_request',
    `unknown request: ${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`,
  );
}

/** Whether a request, as it was received, asks to change the members or the leader. */
export function changesMembers(value: unknown): boolean {
  const { data } = peerRequest.safeParse(value);
  return data?.ask === 'change' && data.change.type !== 'list';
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
      succeeds: z.object({ identity: z.string(), term: z.int(), index: z.int() }).optional(),
    })
    .nullable(),
  /**
   * The founders that the node expects, as names or as a number. Null if it is configured to join or to wait to be
   * added.
   */
  party: z.union([z.array(z.string()), z.int()]).nullable(),
  /** The directory ids, by name, of the empty nodes that this node has seen, including itself. */
  sees: z.record(z.string(), z.string()),
  /** The newest committed configuration that this node knows: its index, and the members with their addresses. */
  members: z.object({ index: z.int(), addresses: z.record(z.string(), z.string().nullable()) }).nullable(),
  leader: z.string().nullable(),
  /** The last entry of its log; absent if some of the log was lost to damage. */
  log: z.object({ term: z.int(), index: z.int() }).optional(),
  /** `ready`: it has caught up and knows a leader. A state that a later release adds counts as `waiting`. */
  state: z.enum(['waiting', 'ready', 'stopping']).catch('waiting'),
  /** The node's memory for the replicated state in bytes, if known. */
  stateMemory: z.number().optional(),
});

/** A node's description of itself. `life` is its directory id, and `place` its member identity. */
export type PeerInfo = z.infer<typeof who>;

export function parsePeerInfo(value: unknown): PeerInfo {
  return who.parse(value);
}

const peerRecord = z.object({
  /** The member that answers. */
  name: id,
  identity: z.string(),
  /** The requester's newest incarnation that this member has seen. */
  seen: z.object({ count: z.int(), start: z.string() }).nullable(),
  /** The highest committed index that the requester is known to have stored. */
  committed: z.int(),
  /** The log state that the requester has acknowledged to this leader. */
  acknowledged: z.object({ term: z.int(), lastIndex: z.int(), lastTerm: z.int() }).optional(),
  /** The last committed entry that the requester is known to have stored, under any leader. */
  stored: positionSchema.optional(),
  /** The requester's known address. */
  address: z.string().nullable(),
});

/** What a member remembers of another. */
export type PeerRecord = z.infer<typeof peerRecord>;

export function parsePeerRecord(value: unknown): PeerRecord {
  return peerRecord.parse(value);
}

const admission = z.object({
  id,
  identity: z.string(),
  index: z.int(),
  addresses: z.record(z.string(), z.string()),
  names: z.array(z.string()),
  replaces: id.nullable(),
});

/** The leader's answer to an admitted node. */
export type Admission = z.infer<typeof admission>;

export function parseAdmission(value: unknown): Admission {
  return admission.parse(value);
}

const refusal = z.object({ refused: z.enum(CHANGE_REFUSALS), message: z.string() });

/** Refusals are sent as ordinary answers, so that their codes survive the transport. */
export function encodeRefusal(code: ChangeRefusal, message: string): unknown {
  return { refused: code, message };
}

/** Returns the answer, or throws it if it is a refusal. */
export function unlessRefused(answer: unknown): unknown {
  const parsed = refusal.safeParse(answer);
  if (parsed.success) throw new MembershipError(parsed.data.refused, parsed.data.message);
  return answer;
}
