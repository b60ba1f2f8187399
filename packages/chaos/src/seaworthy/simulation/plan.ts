import type { Settings } from '@seaworthy/kv-server';
import type { TransactionModel } from '@seaworthy/porcupine';

import type { ClusterExercised, ClusterPlan, ClusterRunResult, Site } from '../../simulator/engine/plan.ts';

/** Server limits, small enough to be reached within a run. */
export interface Limits {
  readonly segmentBytes: number;
  readonly sessionTtlMs: number;
  readonly maxSessions: number;
  readonly maxSessionAnswers: number;
  /** Default: the server's, which no run reaches. */
  readonly maxSessionAnswerBytes?: number;
  /** Default: the server's, which no run reaches. */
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

/** Transactions of the client library, as plans and as functions, which must be strict serializable. */
export interface TransactionLoad {
  readonly model: TransactionModel;
  readonly clients: number;
  readonly operationsPerSecond: number;
  /** The number of keys in use at a time. */
  readonly keys: number;
}

/** How the clients behave. */
export interface Load {
  /** Calls that each client of the library has open at a time, in bursts. */
  readonly pipeline: number;
  /** With `lulls`, these calls come in every nth burst around faults. Default 6. */
  readonly peakEvery?: number;
  /** Chance that a client cancels a call before its response arrives. */
  readonly impatience: number;
  /** The size of every eighth value, in bytes. */
  readonly valueBytes: number;
  /** A key is replaced by a fresh one after this many operations. */
  readonly operationsPerKey: number;
  /** Whether calls must succeed between faults, which needs links without loss. Default false. */
  readonly checksRetries?: boolean;
}

/** Something that the operator does in a plan with {@link Features}, or a quiet time. */
export type FeatureEvent =
  | { readonly type: 'backup'; readonly atMs: number }
  /** Requests a current backup and a possibly stale one from every node. Neither is kept. */
  | { readonly type: 'sample-backups'; readonly atMs: number }
  /** All nodes are lost. After `forMs`, they form a new, empty cluster. Nothing happens with access control, as the users would be lost. */
  | { readonly type: 'wipe'; readonly atMs: number; readonly forMs: number }
  /** All nodes are lost. After `forMs`, `node` is restored from the latest backup, and the others join it. */
  | { readonly type: 'restore'; readonly atMs: number; readonly forMs: number; readonly node: number }
  /** All disks but that of `node` are lost. After `forMs` it is recovered, and the others join it. */
  | {
      readonly type: 'recover';
      readonly atMs: number;
      readonly forMs: number;
      readonly node: number;
      /** Whether the previous recovery's copy of the disk is used again. */
      readonly isRepeated: boolean;
    }
  /** Deletes the keys of lock holders and waiters, each with probability `share`. */
  | { readonly type: 'delete-locks'; readonly atMs: number; readonly share: number }
  /** Some watchers lose their right to read, or get it back. */
  | { readonly type: 'revoke' | 'grant'; readonly atMs: number }
  /** No client changes a key. */
  | { readonly type: 'quiet'; readonly atMs: number; readonly forMs: number };

/** Features that are used together. Each client writes, reads, takes leases and locks, and has a watcher beside it. */
export interface Features {
  readonly nativeClients: number;
  readonly etcdClients: number;
  /**
   * The endpoints of clients: all nodes; all nodes, but only one for each native watcher; or a load balancer.
   */
  readonly endpoints: 'all' | 'one' | 'balancer';
  /** Whether clients are users with rights on prefixes only. */
  readonly hasAccessControl: boolean;
  /** In the order of their times. */
  readonly events: readonly FeatureEvent[];
}

/** Five clients with default options, each behind a slow link of its own. Three transfer values, and two contend for a lock. */
export interface SlowClients {
  /** The bandwidth of a link in each direction, which the client's connections share. */
  readonly bitsPerSecond: number;
  readonly roundTripMs: number;
  /** The size of a long value. */
  readonly valueBytes: number;
  /** The calls that each transferring client has open at a time. */
  readonly parallelCalls: number;
  /** The waits that each contending client has open at a time. */
  readonly waiters: number;
  /** Times in which the links carry nothing. */
  readonly cuts: readonly { readonly atMs: number; readonly forMs: number }[];
}

/** Clients that send every command with all kinds of credentials, to a store whose limits are within their reach. */
export interface AccessLoad {
  /** The first start turns access control on with these rules. With null, the clients do that. */
  readonly rules: 'default' | 'strict' | null;
  /** At each start, a node draws from these the settings that it proposes when it leads. */
  readonly settings: readonly Settings[];
  readonly keyBytes: number;
  /** The limits that real servers cannot change. `names` holds for each of users, roles, tokens and logins. */
  readonly capacities: { readonly names: number; readonly alarms: number; readonly leases: number };
  /** In the order of their times. */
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
  /** The idle time since the previous request has ended. */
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
  /** The interval at which the servers compare their states. Default: they do not. */
  readonly compareEveryMs?: number;
  /** The interval at which the servers verify their disks. Default: the server's, which no run reaches. */
  readonly scrubEveryMs?: number;
  /** Default: one call at a time, small values. */
  readonly load?: Load;
  /**
   * Times in which nothing that servers send reaches a client of the library. A connection that lost something breaks at
   * the end. Without effect with `hasConnections`. Default: none.
   */
  readonly lostAnswers?: readonly { readonly atMs: number; readonly forMs: number }[];
  /**
   * Whether the run also has unusual clients and malformed messages, and ends with a shutdown and an audit of a disk. Without
   * effect with `hasConnections`. Default false.
   */
  readonly hasAudits?: boolean;
  /**
   * Single requests to the healed and idle cluster, which must meet their stated times. Without effect with `features`,
   * `slowClients` or `accessLoad`. Default: none.
   */
  readonly quietWork?: readonly QuietWork[];
  /** After the run, a new cluster on this site must keep the manual's bounds for it. Default: there is no such trial. */
  readonly trialSite?: Site;
  /** Default: ordered keys are not used. */
  readonly keysLoad?: KeysLoad;
  /** Default: no such transactions. */
  readonly transactionLoad?: TransactionLoad;
  /**
   * A feature scenario, whose clients and checks replace those of `clients`, `operationsPerSecond`, `load`,
   * `keysLoad` and `transactionLoad`. It always uses simulated connections. Default: none.
   */
  readonly features?: Features;
  /** Replaces the other clients and checks, as `features` does; a plan has at most one of the two. Default: none. */
  readonly slowClients?: SlowClients;
  /** Replaces the other clients and checks too, and excludes `features` and `slowClients`. Default: none. */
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
