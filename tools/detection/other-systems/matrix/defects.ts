import type { Failover } from './server/settings.ts';

export const WORKLOADS = [
  'kv',
  'register',
  'set',
  'queue',
  'counter',
  'log',
  'lock',
  'bank',
  'unique-ids',
  'list-append',
  'rw-register',
] as const;

export type WorkloadName = (typeof WORKLOADS)[number];

export interface Defect {
  /** What the defective node does. */
  readonly does: string;
  /** A Jepsen analysis that reports a failure of this kind. */
  readonly analysis: string;
  /** The role of the defective node. */
  readonly on: 'primary' | 'replica';
  readonly failover: Failover;
  /**
   * The workloads whose guarantees the defect violates. The list is derived from what each workload claims to detect,
   * not from observed results.
   */
  readonly breaks: readonly WorkloadName[];
}

const TRANSACTIONS = ['list-append', 'rw-register'] as const;
/** The other workloads allow stale reads by default, or have no reads. */
const FRESH_READS = ['kv', 'register', ...TRANSACTIONS] as const;
/** The workloads whose reads reveal each individual write. */
const VISIBLE_WRITES = [...FRESH_READS, 'set', 'counter', 'log'] as const;

/**
 * The ways in which the server can fail. A majority would compensate for one node that loses data from its disk.
 * Defects of that kind are therefore placed in a cluster without failover, whose replicas copy the primary.
 */
export const DEFECTS = {
  'forgets-on-restart': {
    does: 'starts with an empty log',
    analysis: 'Redis-Raft 1b3fbf6',
    on: 'primary',
    failover: 'never',
    breaks: WORKLOADS,
  },
  'loses-log-tail': {
    does: 'drops its last, unfinished segment of up to 255 entries at a restart',
    analysis: 'NATS 2.12.1',
    on: 'primary',
    failover: 'never',
    breaks: WORKLOADS,
  },
  'acks-before-sync': {
    does: 'acknowledges from memory, and writes its log once a second',
    analysis: 'MariaDB Galera Cluster 12.1.2',
    on: 'primary',
    failover: 'never',
    breaks: WORKLOADS,
  },
  'acks-before-replication': {
    does: 'acknowledges before a replica has the write',
    analysis: 'Redis (2013)',
    on: 'primary',
    failover: 'fast',
    breaks: WORKLOADS,
  },
  'slow-failover-loses-acks': {
    does: 'acknowledges before a replica has the write, and is replaced only after 10 s',
    analysis: 'MongoDB (2013)',
    on: 'primary',
    failover: 'slow',
    breaks: WORKLOADS,
  },
  'two-primaries': {
    does: 'makes itself primary when it hears no other node',
    analysis: 'Hazelcast 3.8.3',
    on: 'replica',
    failover: 'fast',
    breaks: WORKLOADS,
  },
  'stale-node-takes-over': {
    does: 'returns from an outage as primary without catching up',
    analysis: 'Kafka (2013)',
    on: 'primary',
    failover: 'fast',
    breaks: WORKLOADS,
  },
  'never-converges': {
    does: 'never applies the entries that it missed',
    analysis: 'NATS 2.12.1',
    on: 'replica',
    failover: 'fast',
    breaks: WORKLOADS,
  },
  'stays-read-only': {
    does: 'refuses all writes once it was restarted or cut off',
    analysis: 'Redis-Raft 1b3fbf6',
    on: 'primary',
    failover: 'never',
    breaks: WORKLOADS,
  },
  'crashes-by-itself': {
    does: 'exits after every 500 entries, and a supervisor restarts it',
    analysis: 'Redis-Raft 1b3fbf6',
    on: 'replica',
    failover: 'fast',
    breaks: WORKLOADS,
  },
  'lost-updates': {
    does: 'reads, computes and writes back without a check for conflicts',
    analysis: 'MariaDB Galera Cluster 12.1.2',
    on: 'replica',
    failover: 'fast',
    breaks: WORKLOADS,
  },
  'stale-replica': {
    does: 'answers reads from its own state',
    analysis: 'MariaDB Galera Cluster 12.1.2',
    on: 'replica',
    failover: 'fast',
    breaks: FRESH_READS,
  },
  'deposed-leader-reads': {
    does: 'answers reads from its own state while it believes that it leads',
    analysis: 'etcd and Consul (2014)',
    on: 'primary',
    failover: 'fast',
    breaks: FRESH_READS,
  },
  'applies-twice': {
    does: 'forwards all unanswered writes again every 100 ms',
    analysis: 'jetcd 0.8.2',
    on: 'replica',
    failover: 'fast',
    breaks: ['kv', 'queue', 'counter', 'log', 'bank', 'list-append'],
  },
  resurrects: {
    does: 'skips deletes and dequeues when it replays its log',
    analysis: 'RabbitMQ (2014)',
    on: 'replica',
    failover: 'fast',
    breaks: ['kv', 'queue'],
  },
  'fails-committed-writes': {
    does: 'reports one committed write in fifty as aborted',
    analysis: 'jetcd 0.8.2',
    on: 'replica',
    failover: 'fast',
    breaks: [...VISIBLE_WRITES, 'queue', 'bank'],
  },
  'dirty-reads': {
    does: 'aborts one write in ten, but shows it to reads for up to 100 ms',
    analysis: 'Hazelcast 3.8.3',
    on: 'replica',
    failover: 'fast',
    breaks: VISIBLE_WRITES,
  },
  'non-atomic-transactions': {
    does: 'commits each step of a transaction by itself',
    analysis: 'Bufstream 0.1.0',
    on: 'replica',
    failover: 'fast',
    breaks: ['bank', ...TRANSACTIONS],
  },
  'read-skew': {
    does: 'reads the keys of a read-only transaction one after another',
    analysis: 'TiDB 2.1.7',
    on: 'replica',
    failover: 'fast',
    breaks: ['bank', ...TRANSACTIONS],
  },
  'locks-expire': {
    does: 'releases a lock after 2 s without telling its holder',
    analysis: 'etcd 3.4.3',
    on: 'replica',
    failover: 'fast',
    breaks: ['lock'],
  },
  'reuses-ids': {
    does: 'counts ids in memory, from 1 after each start',
    analysis: 'Hazelcast 3.8.3',
    on: 'replica',
    failover: 'fast',
    breaks: ['unique-ids'],
  },
} as const satisfies Record<string, Defect>;

export type DefectName = keyof typeof DEFECTS;
