import { isNodeId, type Configuration, type NodeId } from '@seaworthy/core';
import { z } from 'zod';

import { NO_STARTS, type IncarnationHistory, type Incarnation } from './incarnation-history.ts';

/** The place of a data directory in a cluster. */
export interface MemberIdentity {
  /** The name by which Raft knows this node. */
  readonly id: NodeId;
  /** Drawn at the birth of the cluster; empty for one that release 0.1.0 began. */
  readonly identity: string;
  /**
   * The members that the cluster began with, each with the life of its directory (empty where there were none yet). They vote
   * until the log says something else. Nobody for a node that came later.
   */
  readonly founders: Readonly<Record<string, string>>;
  /** Where the members were reached when this node got its place. What the log says counts for more. */
  readonly addresses: Readonly<Record<string, string>>;
  /** The index of the configuration that made this node a member; 0 for a founder. */
  readonly since: number;
  /** What a node that came later is to become. */
  readonly wants: 'voter' | 'learner';
  /** The member whose place it takes once it votes. */
  readonly replaces: NodeId | null;
  /** Names that are, or were, those of members, and names that `--cluster` may go on to list. */
  readonly names: readonly string[];
  /** The cluster has removed this node. */
  readonly removed: boolean;
}

/** What a data directory knows of itself beside log and snapshots. */
export interface MemberRecord {
  /** Names the directory for good, from its first start on. */
  readonly life: string;
  readonly starts: IncarnationHistory;
  /** The newest start that was seen of each other member. */
  readonly seen: Readonly<Record<string, Incarnation>>;
  /** Null as long as the node belongs to no cluster. */
  readonly place: MemberIdentity | null;
}

export const RANDOM_ID = /^[0-9a-f]{32}$/;

const nodeId = z.string().refine(isNodeId, 'expected a node id');
const life = z.string().regex(RANDOM_ID);
const start = z.string().regex(/^[0-9a-f]{8}$/);
const count = z.int().min(0);

/** Fields of later releases are let through, so that a directory that one of them used still opens. */
const schema: z.ZodType<MemberRecord> = z.object({
  life,
  starts: z.object({ count, recent: z.array(start) }),
  seen: z.record(z.string(), z.object({ count, start })),
  place: z
    .object({
      id: nodeId,
      identity: life.or(z.literal('')),
      founders: z.record(z.string(), life.or(z.literal(''))),
      addresses: z.record(z.string(), z.string()),
      since: count,
      wants: z.enum(['voter', 'learner']),
      replaces: nodeId.nullable(),
      names: z.array(z.string()),
      removed: z.boolean(),
    })
    .nullable(),
});

export function newRecord(life: string): MemberRecord {
  return { life, starts: NO_STARTS, seen: {}, place: null };
}

export function encodeRecord(record: MemberRecord): Uint8Array {
  return Buffer.from(JSON.stringify(record));
}

/** Throws if the bytes are no record. */
export function decodeRecord(bytes: Uint8Array): MemberRecord {
  return schema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
}

/**
 * Whether the record tells of a new cluster that the log, which ends at `last`, does not know yet: `recover` writes the
 * record first, then one or two entries, of which the last is at `since`. Whoever was taken in by others was told where they are.
 */
export function isHalfRecovered(
  { id, since, replaces, addresses }: MemberIdentity,
  last: number,
  members: Configuration | null,
): boolean {
  const isAlone = Object.keys(addresses).length === 0;
  const isCutShort = since === last + 1 || since === last + 2;
  return isAlone && replaces !== null && isCutShort && members?.voters.includes(id) !== true;
}
