import type { CatchUp } from './catch-up.ts';
import type { Lease } from './lease.ts';
import type { Progress } from './progress.ts';
import { Reads } from './reads.ts';
import { logIndex, type LogIndex, type NodeId } from './types.ts';

/** A hand-over of leadership that is under way (thesis §3.10). */
export interface Transfer {
  readonly to: NodeId;
  ticks: number;
}

/** What only a leader knows (Raft figure 2, "volatile state on leaders"). */
export class Leadership {
  readonly role = 'leader';
  readonly progress = new Map<NodeId, Progress>();
  readonly reads = new Reads();
  readonly lease: Lease | null;
  /** The progress of the learners that are to become voters. */
  readonly catchUps = new Map<NodeId, CatchUp>();
  /**
   * The id of the newest forwarded request from each incarnation of each node. Requests with this id or a lower id are
   * not accepted any more.
   */
  readonly forwarded = new Map<string, number>();
  /** Bytes of the commands in the log that have not committed, those of earlier terms included. */
  uncommittedBytes = 0;
  /** The highest index that any follower was allowed to commit early. */
  announced: LogIndex = logIndex(0);
  /** Ticks since the election. */
  ticks = 0;
  /** The tick at which heartbeats were last due or broadcast. */
  intervalStart = 0;
  /** The voters whose answers confirmed the last read. */
  quickest: readonly NodeId[] = [];
  transfer: Transfer | null = null;
  /**
   * Whether some entries are kept only because a follower was sent a snapshot, or because a follower is delaying a
   * trim. These entries are compacted as the follower advances.
   */
  retainsLog = false;
  /** Entries up to this index are compacted regardless of `keepEntries`. */
  trimThrough = 0;

  constructor(lease: Lease | null) {
    this.lease = lease;
  }
}
