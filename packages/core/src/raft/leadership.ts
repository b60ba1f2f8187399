import type { CatchUp } from './catch-up.ts';
import type { Lease } from './lease.ts';
import type { Progress } from './progress.ts';
import { Reads } from './reads.ts';
import type { NodeId } from './types.ts';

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
  /** The newest request that was passed on by each node in each of its incarnations: no other may be taken again. */
  readonly forwarded = new Map<string, number>();
  /** Bytes of the commands in the log that have not committed, those of earlier terms included. */
  uncommittedBytes = 0;
  /** Ticks since the election. */
  ticks = 0;
  /** The tick at which heartbeats were last due or broadcast. */
  intervalStart = 0;
  /** The voters whose answers confirmed the last read. */
  quickest: readonly NodeId[] = [];
  transfer: Transfer | null = null;
  /** Whether entries are kept only for a follower that was sent a snapshot or delays a trim. They are compacted as it advances. */
  retainsLog = false;
  /** Up to this index, `keepEntries` does not hold entries back. */
  trimThrough = 0;

  constructor(lease: Lease | null) {
    this.lease = lease;
  }
}
