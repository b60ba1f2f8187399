import type { Configuration } from '@seaworthy/core';

/**
 * Delay and unreliability of one direction of a link. Times are virtual milliseconds, probabilities run from
 * 0 to 1.
 */
export interface LinkQuality {
  readonly minDelayMs: number;
  readonly maxDelayMs: number;
  readonly loss: number;
  readonly duplication: number;
  /** Chance that a message is held back until later ones overtake it. */
  readonly reordering: number;
}

/**
 * The network distances and disk speed of the place where a cluster runs. Unlike a fault, a site is never healed. Times
 * are virtual milliseconds.
 */
export interface Site {
  /** The nodes are assigned to this many regions, round-robin. Only messages between two regions are delayed. */
  readonly regions: number;
  /** The longest round trip between two regions. */
  readonly roundTripMs: number;
  /** The longest time that a sync takes on a disk without a fault. */
  readonly syncMs: number;
}

/**
 * The node that a fault hits, given by its number (from 1) or by its role when the fault begins. `here` is the node on
 * which the fault's {@link Moment} occurred. `newcomers`, which is used in partitions, means the nodes that a pending
 * membership change turns into voters.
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
 * The parts of a disk at which bit rot can be aimed: any log segment, the header of the last segment, the end of the
 * last segment, the watermark, and the newest snapshot.
 */
export const DISK_PARTS = ['log', 'log-header', 'log-end', 'watermark', 'snapshot'] as const;

export type DiskPart = (typeof DISK_PARTS)[number];

/**
 * A fault or operator action at a point in virtual time. If it has a duration, it lasts for `forMs`. If `when` is set,
 * the fault waits from `atMs` until some node reaches that trigger point. A `Fault` is plain data, so that a failing
 * run can be shrunk by removing faults.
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
      /**
       * Only for `bit-rot`: the part of the disk in which a bit is flipped while the node is down. By default, any bit
       * may be flipped, and the node is running at the time.
       */
      readonly where?: DiskPart;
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
    };

/** A cluster, its faults and the pace of its clients. The same plan gives the same run, to the last byte of its trace. */
export interface ClusterPlan {
  readonly seed: number;
  readonly durationMs: number;
  /** The number of nodes that the cluster starts with. Spare nodes have higher numbers, and may be added later. */
  readonly size: number;
  readonly spares: number;
  readonly link: LinkQuality;
  /** The site's delays are added to the delays of `link`. Default: one region, with syncs that take 0.2 to 1.2 ms. */
  readonly site?: Site;
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  readonly snapshotEveryEntries: number;
  readonly keepEntries: number;
  /** The maximum bytes of commands in one message between nodes. A low value splits the log into many messages. */
  readonly maxAppendBytes: number;
  /**
   * How much of the log a node keeps in memory. A low value makes the leader read entries from disk for lagging
   * followers.
   */
  readonly maxLogMemoryBytes: number;
  readonly clients: number;
  readonly operationsPerSecond: number;
  /** The number of keys that clients contend for. */
  readonly keys: number;
  /**
   * The maximum clock drift that leaders assume when they serve reads under a lease. Null if leaders do not use leases.
   */
  readonly leaseDrift: number | null;
  /** Whether followers forward writes to the leader. */
  readonly forwardProposals: boolean;
  readonly faults: readonly Fault[];
  /**
   * How members are added and removed. With `programs`, `changeMembership` is called, and spare nodes wait to be added.
   * With `operators`, the server's commands are used, and spare nodes join through them. Default: `programs`.
   */
  readonly changedBy?: 'programs' | 'operators';
  /** Whether the founding nodes bootstrap by DNS discovery instead of a member list. Default false. */
  readonly byName?: boolean;
  /** Default: log segments of 32 KiB. */
  readonly limits?: { readonly segmentBytes: number };
  /**
   * Whether servers and clients use their real WebSocket and HTTP code over simulated connections, instead of
   * in-memory messages. Such a run takes several times as long. Default false.
   */
  readonly hasConnections?: boolean;
  /** The longest time that a disk read takes. It applies until the faults are healed. Default: reads take no time. */
  readonly diskReadMs?: number;
  /** The factor by which clients slow down, except around faults and leader changes. Default 1. */
  readonly lulls?: number;
}

/** Coverage counters of a run. A run that exercised nothing proves nothing. */
export interface ClusterExercised {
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
}

/** The first property that a run violated. `property` is one of a fixed set of names. */
export interface Violation {
  readonly property: string;
  readonly message: string;
  readonly atMs: number;
}

/** The result of one run. `unknown`: the run exercised nothing, or the checker could not decide. */
export interface ClusterRunResult<Plan extends ClusterPlan = ClusterPlan> {
  readonly plan: Plan;
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  /** The reason for the verdict `unknown`; otherwise null. */
  readonly reason: string | null;
  readonly violation: Violation | null;
  readonly exercised: ClusterExercised;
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
  /** The index of a received snapshot that the state machine is currently restoring. That takes time on a slow disk. */
  readonly restoring?: number;
  readonly applied: number;
  readonly commit: number;
  readonly durable: number;
  readonly last: number;
  readonly firstStored: number;
  /** The term of a stored entry; undefined if the entry was compacted or does not exist. */
  readonly termAt: (index: number) => number | undefined;
  /** The configuration in effect, and the index of its entry (0 for the first one). */
  readonly configuration: Configuration;
  readonly configurationIndex: number;
  /** The cluster identity, drawn at bootstrap; absent if the node does not report one. */
  readonly identity?: string;
}
