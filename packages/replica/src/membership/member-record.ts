// Each member keeps its ids and what it knows about its peers in the _member record_, which is stored in the file
// `note`. Its field `digest` lets the member check its replay. The field holds the `term` and `index` of an applied
// entry, and a `value`, which is the checksum of the results up to that entry in decimal. The list `ended` has the
// `term` and `index` of each entry that restarted the checksum since the member's start from a snapshot, with the
// checksum's last `value` before that entry. In older records, a space and a digest of the state may follow, which are
// ignored. A record without the field, or with an index that the snapshot covers, leaves the replay unchecked.
import type { Configuration, LogPosition, NodeId } from '@seaworthy/core';
import { isNodeId } from '@seaworthy/core/internal';
import { z } from 'zod';

import { marksSchema, positionSchema, type CommitMarks } from './commit-marks.ts';
import { NO_STARTS, type IncarnationHistory, type Incarnation } from './incarnation-history.ts';

/** The membership of a data directory in a cluster. */
export interface MemberIdentity {
  /** The name by which Raft knows this node. */
  readonly id: NodeId;
  /** The cluster's random id, chosen at bootstrap; empty for a cluster that was adopted from legacy data. */
  readonly identity: string;
  /**
   * The initial members with their directory ids, which are empty strings in data that predate directory ids. The
   * founders are the voters until the log has a configuration. A node that joined later stores no founders.
   */
  readonly founders: Readonly<Record<string, string>>;
  /** The members' last known addresses. Addresses in the log take precedence. */
  readonly addresses: Readonly<Record<string, string>>;
  /** The index of the configuration that made this node a member; 0 for a founder. */
  readonly since: number;
  /** The intended role of a node that joined later. */
  readonly wants: 'voter' | 'learner';
  /** The member to remove when this node is promoted. */
  readonly replaces: NodeId | null;
  /**
   * The names that `--cluster` may list: the names of current and former members, and any name that the flag has listed
   * before.
   */
  readonly names: readonly string[];
  /** The cluster has removed this node. */
  readonly removed: boolean;
  /**
   * Set on the node from which `recover` made a new cluster. It holds the id of the lost cluster, and the last entry
   * that was kept from the old log.
   */
  readonly succeeds?:
    { readonly identity: string; readonly term: number; readonly index: number } | undefined;
}

/** A member's promise: for as long as its stored log ends at `last`, it has applied nothing beyond `commit`. */
export interface ApplyBound {
  readonly commit: LogPosition;
  readonly last: LogPosition;
  /**
   * The promise also holds while up to this many entries follow `last`, provided that all of them are housekeeping
   * entries. A release that does not keep this part of the promise drops the field when it starts. If a future release
   * changes which entries count as housekeeping, it must use a different field.
   */
  readonly housekeeping?: number | undefined;
}

/** The checksum of a replica's results when it had applied the log up to this position. */
export interface AppliedDigest extends LogPosition {
  readonly value: string;
  /** The checksum restarts at some entries, for example when the level rises. These are its values before those entries. */
  readonly ended?: readonly EndedChecksum[] | undefined;
}

export interface EndedChecksum extends LogPosition {
  readonly value: number;
}

/** The metadata that a data directory stores beside log and snapshots. */
export interface MemberRecord {
  /** The directory id: random, and permanent from the first start on. */
  readonly life: string;
  readonly starts: IncarnationHistory;
  /** The newest incarnation seen of each peer. */
  readonly seen: Readonly<Record<string, Incarnation>>;
  /** The member identity; null while the node belongs to no cluster. */
  readonly place: MemberIdentity | null;
  /** Absent until the node has committed an entry, and in records of releases that stored no marks. */
  readonly marks?: CommitMarks | undefined;
  /** A release that does not keep this promise drops the field when it starts. */
  readonly applyBound?: ApplyBound | undefined;
  /** Present only on a replica of a user's state machine, which verifies its replay with it. */
  readonly digest?: AppliedDigest | undefined;
}

export const RANDOM_ID = /^[0-9a-f]{32}$/;

const nodeId = z.string().refine(isNodeId, 'expected a node id');
const life = z.string().regex(RANDOM_ID);
const start = z.string().regex(/^[0-9a-f]{8}$/);
const count = z.int().min(0);

/** Unknown fields are tolerated, so that a directory that a later release has used still opens. */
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
      succeeds: z.object({ identity: z.string(), term: count, index: count }).optional(),
    })
    .nullable(),
  marks: marksSchema.optional(),
  applyBound: z
    .object({ commit: positionSchema, last: positionSchema, housekeeping: count.optional() })
    .optional(),
  digest: positionSchema
    .and(
      z.object({
        value: z.string(),
        ended: z.array(positionSchema.and(z.object({ value: z.number() }))).optional(),
      }),
    )
    .optional(),
});

export function newRecord(life: string): MemberRecord {
  return { life, starts: NO_STARTS, seen: {}, place: null };
}

export function encodeRecord(record: MemberRecord): Uint8Array {
  return Buffer.from(JSON.stringify(record));
}

/** Throws if the bytes are not a valid record. */
export function decodeRecord(bytes: Uint8Array): MemberRecord {
  return schema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
}

/**
 * Whether a recovery or restore was interrupted. Both write the record first, and then the configuration at the index
 * `since`. After an interruption, the record therefore describes a new cluster whose configuration is not in the log
 * yet. `last` is the last index of that log. A node that joined normally can be in a similar state, but its record has
 * the addresses of its peers.
 */
export function isHalfRecovered(
  { id, since, replaces, addresses }: MemberIdentity,
  last: number,
  members: Configuration | null,
): boolean {
  const isAlone = Object.keys(addresses).length === 0;
  return isAlone && replaces !== null && since > last && members?.voters.includes(id) !== true;
}
