import type { Configuration, NodeId } from './types.ts';

/** How one node takes part in the protocol. Times are in ticks unless stated otherwise. */
export interface RaftConfig {
  readonly id: NodeId;
  /** The members until a snapshot or the log has a configuration. Empty for a node that waits to be added. */
  readonly bootstrap: Configuration;
  /**
   * Seeds the random election timeouts. It also identifies this start of the node in the requests that the node sends
   * to others.
   */
  readonly seed: number;
  /** The number of ticks between a leader's heartbeats. */
  readonly heartbeatTicks: number;
  /**
   * A follower campaigns after hearing nothing for a random number of ticks, which is at least this value and less than
   * twice this value. If the connection to the leader broke as well, and leases are off, the first attempt is based on
   * two heartbeat intervals instead. Each election that ends without a leader doubles the wait, up to eight times this
   * value.
   */
  readonly electionTicks: number;
  /** The maximum bytes of entry data in one append. A larger entry is sent in an append of its own. */
  readonly maxAppendBytes: number;
  /** The maximum number of appends in flight to one follower. */
  readonly maxInflightAppends: number;
  /** The maximum bytes of entry data in flight to one follower. */
  readonly maxInflightBytes: number;
  /** A leader refuses proposals once more than this many bytes wait for their commit. */
  readonly maxUncommittedBytes: number;
  /** The number of entries that stay in the log although a snapshot covers them. */
  readonly keepEntries: number;
  /**
   * The maximum number of entries that a snapshot covers but that stay in the log for a responsive, lagging follower.
   */
  readonly keepEntriesForSlow: number;
  /**
   * The approximate number of bytes of the log that are kept in memory. Older entries that are committed and durable
   * are read from the store when a follower needs them.
   */
  readonly maxLogMemoryBytes: number;
  /** Whether a follower forwards proposals to the leader. */
  readonly forward: boolean;
  /**
   * How long a leader may answer reads without a majority, counted from the start of a round of heartbeats that a
   * majority answered (thesis §6.4.1). The time is in milliseconds of the leader's own clock, and null disables leases.
   * It must be shorter than the shortest election timeout, with a margin for clock drift. All nodes of a cluster must
   * agree on whether leases are used.
   */
  readonly leaseMs: number | null;
  /**
   * What a leader does once its own removal has committed. It either asks its most up-to-date follower to campaign, or
   * merely steps down.
   */
  readonly removedLeader: 'hand-over' | 'step-down';
}

export type RaftLimits = Omit<RaftConfig, 'id' | 'bootstrap' | 'seed'>;

export const DEFAULT_LIMITS: RaftLimits = {
  heartbeatTicks: 5,
  electionTicks: 25,
  maxAppendBytes: 256 * 1024,
  maxInflightAppends: 256,
  maxInflightBytes: 4 * 1024 * 1024,
  maxUncommittedBytes: 64 * 1024 * 1024,
  maxLogMemoryBytes: 32 * 1024 * 1024,
  keepEntries: 1_000,
  keepEntriesForSlow: 10_000,
  forward: true,
  leaseMs: null,
  removedLeader: 'hand-over',
};
