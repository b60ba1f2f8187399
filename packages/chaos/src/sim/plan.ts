import type { Configuration } from '@seaworthy/core';

/** How a link, in one direction, treats what is sent over it. Times in milliseconds of virtual time, chances from 0 to 1. */
export interface LinkQuality {
  readonly minDelayMs: number;
  readonly maxDelayMs: number;
  readonly loss: number;
  readonly duplication: number;
  /** Chance that a message is held back so long that later ones overtake it. */
  readonly reordering: number;
}

/**
 * Whom a fault hits: a node by its number from 1, or whoever has a role when the fault begins. `here`: the node on which its
 * {@link Moment} came. `newcomers`: in a partition, those whom a change of the members that is under way makes voters.
 */
export type Target = number | 'leader' | 'follower' | 'lagging' | 'random' | 'here' | 'newcomers';

/**
 * What can be under way on a node: a fault that waits for it happens between two effects of one step, such as after a file was
 * written and before it is synced, or after a vote was stored and before it is told.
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
 * One fault or operation that is done to the cluster at a moment of virtual time; `forMs`, where there is one, is how
 * long it lasts. With `when`, it waits from then on until that is under way somewhere. A `Fault` is data: a failing run is made
 * shorter by leaving faults out.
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
  /** Mistakes of operators. Those that a majority of the voters could not spare do not happen. */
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
  /** What operators do on purpose. */
  | {
      readonly type: 'join';
      readonly atMs: number;
      readonly node: number;
      readonly as: 'voter' | 'learner';
      /** Whether it waits until a member is told to add it, which can take the place of another one then. */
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

/** Limits of the servers, small enough to be met within a run. */
export interface Limits {
  readonly segmentBytes: number;
  readonly sessionTtlMs: number;
  readonly maxSessions: number;
  readonly maxSessionAnswers: number;
  /** See `StateLayout` of the server. */
  readonly spareBytes: number;
  readonly chunkBytes: number;
  /** How much of the past can be read. Default: all of a run. */
  readonly historyMs?: number;
  readonly historyBytes?: number;
}

/** How ordered keys are used, with transactions, ranges, watches, leases and locks. */
export interface KeysLoad {
  readonly clients: number;
  readonly operationsPerSecond: number;
  /** Keys of which transactions choose. */
  readonly keys: number;
  /** Chance that a transaction puts hundreds of keys. */
  readonly bulk: number;
  /** Chance that one compacts history. */
  readonly compaction: number;
}

/** How the clients behave. */
export interface Load {
  /** Calls that each client of the library has open at a time, in bursts. */
  readonly pipeline: number;
  /** Chance that a client gives a call up before its answer comes. */
  readonly impatience: number;
  /** What every eighth value takes, in bytes. */
  readonly valueBytes: number;
  /** After so many operations another key takes the place of one. */
  readonly operationsPerKey: number;
}

/** Something that the operator does in a plan with {@link Features}, or a quiet time. */
export type FeatureEvent =
  | { readonly type: 'backup'; readonly atMs: number }
  /** Every node is asked for a current backup and for one that may be stale. Neither is kept. */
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
      /** Whether a copy of the disk of the recovery before is used once more. */
      readonly isRepeated: boolean;
    }
  /** Keys of those who hold locks or wait for them are deleted, each with the chance `share`. */
  | { readonly type: 'delete-locks'; readonly atMs: number; readonly share: number }
  /** Some watchers lose their right to read, or get it back. */
  | { readonly type: 'revoke' | 'grant'; readonly atMs: number }
  /** No client changes a key. */
  | { readonly type: 'quiet'; readonly atMs: number; readonly forMs: number };

/** Features that are used together. Each client writes, reads, takes leases and locks, and has a watcher beside it. */
export interface Features {
  readonly nativeClients: number;
  readonly etcdClients: number;
  /** What clients are given: all nodes; all, but native watchers only one each; or a balancer that spreads connections over the nodes. */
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
  /** How much of the log nodes keep in memory: the less, the more is read back from disk for those who are late. */
  readonly maxLogMemoryBytes: number;
  readonly clients: number;
  readonly operationsPerSecond: number;
  readonly keys: number;
  /** How far clocks may drift apart where leaders answer reads by leases; null without leases. */
  readonly leaseDrift: number | null;
  /** Whether followers pass writes on to the leader. */
  readonly forwardProposals: boolean;
  readonly faults: readonly Fault[];
  /**
   * Who adds and removes members: programs, by `changeMembership`, for which spares wait; or operators, by the commands of the server,
   * with which spares join. Default: programs.
   */
  readonly changedBy?: 'programs' | 'operators';
  /** Whether those who begin the cluster find each other under a common name instead of a list. Default false. */
  readonly byName?: boolean;
  /** Whether release 0.1.0 began the cluster, whose nodes know nothing of members but what they are told. Default false. */
  readonly isOld?: boolean;
  /** Default: as servers have them, with segments of 32 KiB. */
  readonly limits?: Limits;
  /** Default: one call at a time, small values. */
  readonly load?: Load;
  /** Default: ordered keys are not used. */
  readonly keysLoad?: KeysLoad;
  /**
   * Whether everything is said over the WebSockets and the HTTP of servers and clients, on simulated connections, and not as messages
   * of a simulated network: it takes several times as long. Default false.
   */
  readonly hasConnections?: boolean;
  /** How many times slower clients are, except around faults and changes of leaders. Default 1. */
  readonly lulls?: number;
  /**
   * Clients and checks of their own, in the place of those of `clients`, `operationsPerSecond`, `load` and `keysLoad`. They always use
   * simulated connections. Default: none.
   */
  readonly features?: Features;
}

/** What a run went through. A run that met nothing proves nothing. */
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
  /** Times that a node went on without what its damaged disk no longer held, to get it from its peers. */
  readonly repairs: number;
  readonly transfers: number;
  /** Of operators. */
  readonly mistakes: number;
  /** Servers that ended because they could not take their place, or had lost it. */
  readonly refusals: number;
  readonly operations: number;
  readonly unknownOperations: number;
  /** Operations on ordered keys that were answered. */
  readonly keysOperations: number;
  readonly leaseEnds: number;
  /** Operations through etcd's API that were answered. */
  readonly etcdOperations: number;
  /** Restores and recoveries of a whole cluster. */
  readonly rebuilds: number;
  /** Leases and locks whose holders got the signal of their loss. */
  readonly losses: number;
  readonly quietMinutes: number;
}

/** The first property that a run violated. `property` is one of a fixed set of names. */
export interface Violation {
  readonly property: string;
  readonly message: string;
  readonly atMs: number;
}

/** What came of one run. `unknown`: it exercised nothing, or the checker could not decide. */
export interface RunResult {
  readonly plan: Plan;
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  /** Why, where the verdict is `unknown`. */
  readonly reason: string | null;
  readonly violation: Violation | null;
  readonly exercised: Exercised;
  /** Which faults met which phase of the protocol, such as `crash × joint`. */
  readonly met: readonly string[];
  /** A digest of everything that happened, in order. */
  readonly traceHash: string;
  readonly steps: number;
  readonly virtualMs: number;
}

/**
 * What can be observed of one running node between two steps. It is the same object from step to step as long as all of
 * it is the same, save for what `termAt` tells.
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
  /** What the cluster drew at its birth; absent where the node does not say. */
  readonly identity?: string;
}
