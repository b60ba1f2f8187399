import type { Settings } from '@seaworthy/kv-server';
import type { TransactionModel } from '@seaworthy/porcupine';

import type { ClusterExercised, ClusterPlan, ClusterRunResult, Site } from '../../simulator/engine/plan.ts';

/** Server limits, small enough to be reached within a run. */
export interface Limits {
  readonly segmentBytes: number;
  readonly sessionTtlMs: number;
  readonly maxSessions: number;
  readonly maxSessionAnswers: number;
  /** Default: the server's own limit, which no run reaches. */
  readonly maxSessionAnswerBytes?: number;
  /** Default: the server's own limit, which no run reaches. */
  readonly maxAnswerMemoryBytes?: number;
  /** See `StateLayout` of the server. */
  readonly spareBytes: number;
  readonly chunkBytes: number;
  /** How much history the store retains. Default: the whole run. */
  readonly historyMs?: number;
  readonly historyBytes?: number;
}

/** How ordered keys are used, with transactions, ranges, watches, leases and locks. */
export interface KeysLoad {
  readonly clients: number;
  readonly operationsPerSecond: number;
  /** The number of keys that transactions choose from. */
  readonly keys: number;
  /** Chance that a transaction puts hundreds of keys. */
  readonly bulk: number;
  /** Chance that a transaction compacts history. */
  readonly compaction: number;
}

/** Transactions made through the client library, both as plans and as functions. They must be strictly serializable. */
export interface TransactionLoad {
  readonly model: TransactionModel;
  readonly clients: number;
  readonly operationsPerSecond: number;
  /** The number of keys in use at a time. */
  readonly keys: number;
}

/** How the clients behave. */
export interface Load {
  /** The number of calls that each library client has in flight during a burst. */
  readonly pipeline: number;
  /** With `lulls`, the pipelined calls come only in every nth burst of load around a fault. Default 6. */
  readonly peakEvery?: number;
  /** Chance that a client cancels a call before its response arrives. */
  readonly impatience: number;
  /** The size of every eighth value, in bytes. */
  readonly valueBytes: number;
  /** A key is replaced by a fresh one after this many operations. */
  readonly operationsPerKey: number;
  /** Whether calls must succeed between faults. This requires links that lose no messages. Default false. */
  readonly checksRetries?: boolean;
}

/** An action of the operator, or a quiet period, in a plan with {@link Features}. */
export type FeatureEvent =
  | { readonly type: 'backup'; readonly atMs: number }
  /** Requests a current backup and a possibly stale one from every node. Neither is kept. */
  | { readonly type: 'sample-backups'; readonly atMs: number }
  /**
   * All nodes are lost. After `forMs`, they form a new, empty cluster. The event is skipped if access control is on,
   * because the users would be lost.
   */
  | { readonly type: 'wipe'; readonly atMs: number; readonly forMs: number }
  /** All nodes are lost. After `forMs`, `node` is restored from the latest backup, and the others join it. */
  | { readonly type: 'restore'; readonly atMs: number; readonly forMs: number; readonly node: number }
  /** All disks are lost except the disk of `node`. After `forMs`, that node is recovered, and the others join it. */
  | {
      readonly type: 'recover';
      readonly atMs: number;
      readonly forMs: number;
      readonly node: number;
      /** Whether to recover from the same disk contents that the previous recovery used. */
      readonly isRepeated: boolean;
    }
  /** Deletes the keys of lock holders and waiters, each with probability `share`. */
  | { readonly type: 'delete-locks'; readonly atMs: number; readonly share: number }
  /** Some watchers lose their right to read, or get it back. */
  | { readonly type: 'revoke' | 'grant'; readonly atMs: number }
  /** No client changes a key. */
  | { readonly type: 'quiet'; readonly atMs: number; readonly forMs: number };

/**
 * A scenario that uses the store's features together. Each client writes, reads, and takes leases and locks. Each also
 * has an accompanying watcher.
 */
export interface Features {
  readonly nativeClients: number;
  readonly etcdClients: number;
  /**
   * The endpoints that clients are given. `all`: every node. `one`: every node, except that each native watcher gets
   * only one. `balancer`: a load balancer.
   */
  readonly endpoints: 'all' | 'one' | 'balancer';
  /** Whether access control is on, with clients as users that have permissions only on certain prefixes. */
  readonly hasAccessControl: boolean;
  /** The events, in chronological order. */
  readonly events: readonly FeatureEvent[];
}

/** Five clients with default options, each behind a slow link of its own. Three transfer values, and two contend for a lock. */
export interface SlowClients {
  /** The bandwidth of a client's link in each direction. All connections of that client share it. */
  readonly bitsPerSecond: number;
  readonly roundTripMs: number;
  /** The size of a long value. */
  readonly valueBytes: number;
  /** The calls that each transferring client has open at a time. */
  readonly parallelCalls: number;
  /** The waits that each contending client has open at a time. */
  readonly waiters: number;
  /** The periods during which the links carry no traffic. */
  readonly cuts: readonly { readonly atMs: number; readonly forMs: number }[];
}

/**
 * Clients that send every command with all kinds of credentials. The store's limits are low enough for the clients to
 * reach them.
 */
export interface AccessLoad {
  /** The rules with which access control is turned on at the first start. If this is null, the clients turn it on. */
  readonly rules: 'default' | 'strict' | null;
  /** At each start, a node picks one of these settings at random, and proposes it when it becomes leader. */
  readonly settings: readonly Settings[];
  readonly keyBytes: number;
  /** Limits that are fixed in real servers. `names` applies separately to users, roles, tokens and logins. */
  readonly capacities: { readonly names: number; readonly alarms: number; readonly leases: number };
  /** The events, in chronological order. */
  readonly events: readonly (
    | { readonly type: 'backup'; readonly atMs: number }
    | Extract<FeatureEvent, { readonly type: 'restore' }>
    | (Extract<FeatureEvent, { readonly type: 'recover' }> & { readonly isRepeated: false })
  )[];
}

/**
 * A request of the quiet phase. A `lease` or `session` is left to expire. `get-during-pause` reads on the leader while a
 * follower is paused.
 */
export type QuietWork = {
  /** How long to stay idle after the previous request has ended. */
  readonly afterMs: number;
  /** Writes go to a follower only with `forwardProposals`. */
  readonly node: 'leader' | 'follower';
} & (
  | { readonly type: 'put' | 'get' | 'get-during-pause' | 'session' }
  | { readonly type: 'lease'; readonly ttlMs: number }
);

/** A {@link ClusterPlan} with the store's limits and clients. */
export interface Plan extends ClusterPlan {
  /** Default: the server's defaults, with segments of 32 KiB. */
  readonly limits?: Limits;
  /** The interval at which the servers compare their states. Default: no comparisons. */
  readonly compareEveryMs?: number;
  /**
   * The interval at which the servers verify their disks. Default: the server's own interval, which is longer than any
   * run.
   */
  readonly scrubEveryMs?: number;
  /** Default: one call at a time, small values. */
  readonly load?: Load;
  /**
   * The periods during which nothing that the servers send reaches a library client. A connection that lost a message
   * breaks at the end of the period. Has no effect if `hasConnections` is set. Default: none.
   */
  readonly lostAnswers?: readonly { readonly atMs: number; readonly forMs: number }[];
  /**
   * Whether the run also includes unusual clients and malformed messages, and ends with a shutdown and an audit of one
   * disk. Has no effect if `hasConnections` is set. Default false.
   */
  readonly hasAudits?: boolean;
  /**
   * Single requests that are sent to the cluster once it is healed and idle. Each must complete within its documented
   * time. Has no effect if `features`, `slowClients` or `accessLoad` is set. Default: none.
   */
  readonly quietWork?: readonly QuietWork[];
  /**
   * After the run, a new cluster is started on this site, and must meet the time bounds that the manual gives for such
   * a site. Default: no such trial.
   */
  readonly trialSite?: Site;
  /** Default: ordered keys are not used. */
  readonly keysLoad?: KeysLoad;
  /**
   * Default: no such transactions. Plans that test features together have none, because they restore the cluster from
   * a backup or recover it from a disk, which may lose committed transactions.
   */
  readonly transactionLoad?: TransactionLoad;
  /**
   * A feature scenario, whose clients and checks replace those of `clients`, `operationsPerSecond`, `load`,
   * `keysLoad` and `transactionLoad`. It always uses simulated connections. Default: none.
   */
  readonly features?: Features;
  /** Like `features`, this replaces the other clients and checks. A plan cannot have both. Default: none. */
  readonly slowClients?: SlowClients;
  /**
   * This also replaces the other clients and checks. It cannot be combined with `features` or `slowClients`. Default:
   * none.
   */
  readonly accessLoad?: AccessLoad;
}

/** Coverage counters of a run of the store. */
export interface Exercised extends ClusterExercised {
  /** Operations on ordered keys that were answered. */
  readonly keysOperations: number;
  /** Committed transactions whose isolation was checked. */
  readonly transactions: number;
  readonly leaseEnds: number;
  /** Operations through etcd's API that were answered. */
  readonly etcdOperations: number;
  /** Restores and recoveries of a whole cluster. */
  readonly rebuilds: number;
  /** Leases and locks whose holders were notified of their loss. */
  readonly losses: number;
  readonly quietMinutes: number;
  /** Long values that crossed a slow link. */
  readonly slowTransfers: number;
  /** Waits for a lock that a slow client gave up. */
  readonly abandonedWaits: number;
  /** Quiet phases that no late fault disturbed. */
  readonly quietPhases?: number;
}

/** The result of one run of the store. */
export interface RunResult extends ClusterRunResult<Plan> {
  readonly exercised: Exercised;
}
