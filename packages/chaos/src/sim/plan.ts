import type { Configuration } from '@seaworthy/core';
import type { TransactionModel } from '@seaworthy/porcupine';

/**
 * Delay and unreliability of one direction of a link. Times are virtual milliseconds, probabilities run from
 * 0 to 1.
 */
export interface LinkQuality {
  readonly minDelayMs: number;
  readonly maxDelayMs: number;
  readonly loss: number;
  readonly duplication: number;
  /** Chance that a message is held back so long that later ones overtake it. */
  readonly reordering: number;
}

/**
 * The node that a fault hits: its number from 1, or the role that it has when the fault begins. `here`: the
 * node on which the fault's {@link Moment} occurred. `newcomers`: in a partition, the nodes that a pending
 * membership change makes voters.
 */
export type Target = number | 'leader' | 'follower' | 'lagging' | 'random' | 'here' | 'newcomers';

/**
 * Trigger points inside a node. A fault that waits for one strikes between two effects of a single step, such
 * as after a file is written and before it is synced, or after a vote is stored and before it is sent.
 */
export const MOMENTS = [
  'write',
  'sync',
  'rename',
  'append',
  'vote',
  'election',
  'truncation',
  'joint',
  'transfer',
  'snapshot',
  'repair',
] as const;

export type Moment = (typeof MOMENTS)[number];

/**
 * A fault or operator action at a point of virtual time, lasting `forMs` if it has a duration. With `when`,
 * it waits from `atMs` until some node reaches that trigger point. A `Fault` is plain data, so that a failing
 * run can be shrunk by leaving faults out.
 */
export type Fault = Act & { readonly when?: Moment };

type Act =
  | {
      readonly type: 'partition';
      readonly atMs: number;
      readonly forMs: number;
      readonly isolate: readonly Target[];
      readonly direction: 'both' | 'in' | 'out';
    }
  | {
      readonly type: 'crash';
      readonly atMs: number;
      readonly forMs: number;
      readonly nodes: readonly Target[];
      /** Chance that an un-synced write survives; null is a clean stop. */ readonly survival: number | null;
    }
  | { readonly type: 'pause'; readonly atMs: number; readonly forMs: number; readonly node: Target }
  | {
      readonly type: 'clock-rate';
      readonly atMs: number;
      readonly forMs: number;
      readonly node: Target;
      readonly rate: number;
    }
  | { readonly type: 'clock-jump'; readonly atMs: number; readonly node: Target; readonly byMs: number }
  | {
      readonly type: 'slow-disk';
      readonly atMs: number;
      readonly forMs: number;
      readonly node: Target;
      readonly factor: number;
    }
  | { readonly type: 'disk-full'; readonly atMs: number; readonly forMs: number; readonly node: Target }
  | { readonly type: 'sync-failure'; readonly atMs: number; readonly node: Target }
  | {
      readonly type: 'bit-rot' | 'torn-write' | 'misdirected-write';
      readonly atMs: number;
      readonly node: Target;
    }
  | { readonly type: 'transfer'; readonly atMs: number; readonly to: Target }
  | { readonly type: 'snapshot'; readonly atMs: number; readonly node: Target }
  | {
      readonly type: 'membership';
      readonly atMs: number;
      readonly add: readonly number[];
      readonly addLearners: readonly number[];
      readonly remove: readonly Target[];
    }
  /** Operator mistakes. A mistake is skipped if it would leave no majority of voters with intact disks. */
  | {
      readonly type: 'emptied-disk';
      readonly atMs: number;
      readonly forMs: number;
      readonly nodes: readonly Target[];
    }
  | {
      readonly type: 'old-disk';
      readonly atMs: number;
      readonly forMs: number;
      readonly node: Target;
      /** When the copy was made. */ readonly copiedMs: number;
    }
  | { readonly type: 'copied-disk'; readonly atMs: number; readonly forMs: number; readonly node: Target }
  | {
      readonly type: 'wrong-list';
      readonly atMs: number;
      readonly forMs: number;
      readonly node: Target;
      readonly list: 'none' | 'old' | 'strange';
    }
  /** Deliberate operator actions. */
  | {
      readonly type: 'join';
      readonly atMs: number;
      readonly node: number;
      readonly as: 'voter' | 'learner';
      /**
       * Whether the node waits until an operator adds it through a member. Only then can it replace another
       * node.
       */
      readonly invited: boolean;
      readonly replaces: Target | null;
    }
  | {
      readonly type: 'member';
      readonly atMs: number;
      readonly change: 'remove' | 'promote' | 'lead';
      readonly member: Target;
    }
  /** Nodes of release 0.1.0 are stopped, and started with this one. */
  | { readonly type: 'upgrade'; readonly atMs: number; readonly nodes: readonly number[] };

/** Server limits, small enough to be reached within a run. */
export interface Limits {
  readonly segmentBytes: number;
  readonly sessionTtlMs: number;
  readonly maxSessions: number;
  readonly maxSessionAnswers: number;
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
  /** Chance that a client cancels a call before its response arrives. */
  readonly impatience: number;
  /** The size of every eighth value, in bytes. */
  readonly valueBytes: number;
  /** A key is replaced by a fresh one after so many operations. */
  readonly operationsPerKey: number;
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

/** Everything that makes up a run. The same plan gives the same run, to the last byte of its trace. */
export interface Plan {
  readonly seed: number;
  readonly durationMs: number;
  /** Nodes that the cluster begins with; nodes with higher numbers exist and may be added. */
  readonly size: number;
  readonly spares: number;
  readonly link: LinkQuality;
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  readonly snapshotEveryEntries: number;
  readonly keepEntries: number;
  /** Bytes of commands in one message between nodes: the fewer, the more a log is sent in pieces. */
  readonly maxAppendBytes: number;
  /**
   * How much of the log nodes keep in memory: the less, the more is read back from disk for lagging
   * followers.
   */
  readonly maxLogMemoryBytes: number;
  readonly clients: number;
  readonly operationsPerSecond: number;
  readonly keys: number;
  /** How far clocks may drift apart where leaders answer reads by leases; null without leases. */
  readonly leaseDrift: number | null;
  /** Whether followers forward writes to the leader. */
  readonly forwardProposals: boolean;
  readonly faults: readonly Fault[];
  /**
   * How members are added and removed. `programs`: by `changeMembership`, while spare nodes wait.
   * `operators`: by the server's commands, with which spare nodes join. Default: `programs`.
   */
  readonly changedBy?: 'programs' | 'operators';
  /** Whether the founding nodes bootstrap by DNS discovery instead of a member list. Default false. */
  readonly byName?: boolean;
  /**
   * Whether the cluster was founded by release 0.1.0, whose nodes know only the members that they are started
   * with. Default false.
   */
  readonly isOld?: boolean;
  /** Default: the server's defaults, with segments of 32 KiB. */
  readonly limits?: Limits;
  /** Default: one call at a time, small values. */
  readonly load?: Load;
  /** Default: ordered keys are not used. */
  readonly keysLoad?: KeysLoad;
  /** Default: no such transactions. */
  readonly transactionLoad?: TransactionLoad;
  /**
   * Whether servers and clients use their real WebSocket and HTTP code over simulated connections, instead of
   * in-memory messages. Such a run takes several times as long. Default false.
   */
  readonly hasConnections?: boolean;
  /** How many times slower clients are, except around faults and changes of leaders. Default 1. */
  readonly lulls?: number;
  /**
   * A feature scenario, whose clients and checks replace those of `clients`, `operationsPerSecond`, `load`,
   * `keysLoad` and `transactionLoad`. It always uses simulated connections. Default: none.
   */
  readonly features?: Features;
}

/** Coverage counters of a run. A run that exercised nothing proves nothing. */
export interface Exercised {
  readonly elections: number;
  readonly truncations: number;
  readonly snapshotsTaken: number;
  readonly snapshotsInstalled: number;
  readonly configurations: number;
  readonly recoveries: number;
  readonly crashes: number;
  readonly partitions: number;
  readonly pauses: number;
  readonly clockFaults: number;
  readonly diskFaults: number;
  /** How often a node started with a damaged disk and had to fetch the lost data from its peers. */
  readonly repairs: number;
  readonly transfers: number;
  /** Operator mistakes. */
  readonly mistakes: number;
  /** Servers that exited with a membership error, or because they were removed. */
  readonly refusals: number;
  readonly operations: number;
  readonly unknownOperations: number;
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
}

/** The first property that a run violated. `property` is one of a fixed set of names. */
export interface Violation {
  readonly property: string;
  readonly message: string;
  readonly atMs: number;
}

/** The result of one run. `unknown`: the run exercised nothing, or the checker could not decide. */
export interface RunResult {
  readonly plan: Plan;
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  /** Why, where the verdict is `unknown`. */
  readonly reason: string | null;
  readonly violation: Violation | null;
  readonly exercised: Exercised;
  /** Which faults struck in which phase of the protocol, such as `crash × joint`. */
  readonly met: readonly string[];
  /** A digest of everything that happened, in order. */
  readonly traceHash: string;
  readonly steps: number;
  readonly virtualMs: number;
}

/**
 * The observable state of a running node between two steps. The same object is reused while no field changes;
 * only the results of `termAt` may differ.
 */
export interface Observation {
  readonly id: string;
  /** Grows with every start of the node. */
  readonly incarnation: number;
  readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader';
  readonly term: number;
  readonly votedFor: string | null;
  readonly snapshot: number;
  readonly applied: number;
  readonly commit: number;
  readonly durable: number;
  readonly last: number;
  readonly firstStored: number;
  /** The term of a stored entry; undefined for what is compacted away or not there. */
  readonly termAt: (index: number) => number | undefined;
  /** The configuration in effect, and the index of its entry (0 for the first one). */
  readonly configuration: Configuration;
  readonly configurationIndex: number;
  /** The cluster identity, drawn at bootstrap; absent if the node does not report one. */
  readonly identity?: string;
}
