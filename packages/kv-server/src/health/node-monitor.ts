import type { Clock, NodeEvent, RaftNode } from '@seaworthy/core';
import {
  LeaderChanges,
  runInSlices,
  type DigestMonitor,
  type Disk,
  type Membership,
  type Scrubber,
} from '@seaworthy/replica/internal';

import type { Scheduler } from '../admission/bulk-throttle.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { KvNode } from '../service/kv-node.ts';
import { AWAITS_ROOT, type FindUrl } from '../service/refusals.ts';
import { VERSION } from '../version.ts';
import type { Conditions } from './conditions.ts';
import { EventRing } from './event-ring.ts';
import { MessageRing } from './message-ring.ts';
import { Meters } from './meters.ts';
import type { MonitoredLogStore } from './monitored-log-store.ts';
import type { ReadMonitor } from './read-monitor.ts';
import type { Check, NodeLocation, ServerStatus } from './status.ts';

/** The disk is considered to hang if a write is still not durable after this long. */
const STALLED_MS = 30_000;
/**
 * A node is no longer ready once a write has waited for the disk this long, because its clients time out at that point.
 */
const SLOW_WRITE_MS = 5_000;
/**
 * How long a starting node waits for the feature level to rise before it reports itself ready. The wait is limited
 * because the leader may be waiting for a member that is down, and a rolling upgrade must be able to replace
 * that leader.
 */
const LEVEL_WAIT_MS = 5_000;
const NO_READS =
  'linearizable reads get no answer: this node is behind the leader or cannot reach it, or a disk hangs';
const FULL = 'no disk space or file descriptor for the log';

export interface NodeMonitorOptions {
  readonly clusterId: string;
  readonly clock: Clock;
  readonly stateMachine: KvStateMachine;
  readonly findUrl: FindUrl;
}

/** A server's own status, health checks and counters. */
export class NodeMonitor {
  /** Set once the node has recovered. */
  node: (KvNode & Pick<RaftNode<unknown>, 'inspect'>) | null = null;
  /** Set once the storage is open. */
  log: MonitoredLogStore | null = null;
  /** Set once the node has recovered. */
  reads: Pick<ReadMonitor, 'isServing' | 'sinceFirstMs'> | null = null;
  /** Replaced once the storage is open. */
  disk: () => Disk | null = () => null;
  /** Set while the server runs. */
  conditions: Conditions | null = null;
  /** Compares this server's state with the state of the other members. */
  digests: DigestMonitor | null = null;
  /** Set while periodic scrubbing is on. */
  scrubber: () => Scrubber | null = () => null;
  /** Set if membership is kept in the data directory. */
  membership: Pick<Membership, 'isCaughtUp' | 'waitsFor' | 'memberIdentity' | 'requestReport'> | null = null;
  /** Why the node failed and cannot continue. */
  failure: Error | null = null;
  stopping = false;
  readonly leaderChanges = new LeaderChanges();
  #term = 0;
  #hasSettledLevel = false;
  /** Resolves when the digest in progress is done. */
  #digest: Promise<void> = Promise.resolve();
  #nextDigest: Promise<ServerStatus | null> | null = null;
  readonly #options: NodeMonitorOptions;
  /** Recent events, for the live page. */
  readonly events = new EventRing();
  readonly messages: MessageRing;
  readonly meters = new Meters();
  /** Open client connections. Set once the APIs are open. */
  connections = (): number => 0;
  /** The members whose memory size determines the quota. */
  quotaSetBy = (): string[] => [];
  /** The age of the oldest write that the archive may lack, if an archiver has reported. */
  archiveBehindMs = (): number | undefined => undefined;
  /** Whether clients are refused until the user root exists. */
  awaitsRoot = (): boolean => false;
  /** Why the node serves no client, or is about to stop, because a port lacks protection; null otherwise. */
  whyUnprotected = (): string | null => null;
  /** Whether the feature level is about to rise. */
  isLevelDue = (): boolean => false;
  /** The time at which this process started. It distinguishes the process from earlier runs of the same node. */
  readonly boot: number;

  constructor(options: NodeMonitorOptions) {
    this.#options = options;
    this.messages = new MessageRing(options.clock, () => this.events.next());
    this.boot = options.clock.wallNow();
  }

  see(event: NodeEvent): void {
    this.events.add(event, this.#options.clock.wallNow());
    if (event.type === 'failed') this.failure = event.error;
    if (event.type === 'role') this.#term = event.term;
    this.leaderChanges.see(event);
  }

  /** The name of this node, its cluster, and the current term. */
  get location(): NodeLocation {
    const identity = this.membership?.memberIdentity?.identity ?? '';
    return {
      node: this.node?.id ?? '',
      cluster: `${this.#options.clusterId} ${identity}`,
      term: this.#term,
    };
  }

  /** What the server is doing while it has no Raft node yet. */
  get activity(): string {
    return this.membership?.waitsFor ?? 'is reading its data';
  }

  status(withHash: boolean): ServerStatus | null {
    if (this.node === null) return null;
    const { clock, clusterId, stateMachine, findUrl } = this.#options;
    const { id, voters, peers, ...status } = this.node.status();
    const archiveBehindMs = this.archiveBehindMs();
    return {
      node: id,
      cluster: clusterId,
      version: VERSION,
      ...status,
      leaderUrl: status.leader === null ? null : findUrl(status.leader),
      voters: [...voters],
      peers: peers.map((peer) => ({ ...peer })),
      revision: stateMachine.revision,
      keys: stateMachine.keys,
      sessions: stateMachine.sessions,
      syncMs: this.disk()?.syncMs ?? null,
      quota: {
        bytes: stateMachine.quotaBytes,
        usedBytes: stateMachine.store.quotaUsedBytes,
        setBy: this.quotaSetBy(),
      },
      access: !stateMachine.access.isOn ? 'off' : stateMachine.access.isStrict ? 'strict' : 'on',
      ...(archiveBehindMs === undefined ? {} : { archiveBehindMs }),
      ...(withHash ? { stateHash: stateMachine.hash() } : {}),
      clock: { wallMs: clock.wallNow(), monotonicMs: clock.monotonicNow() },
    };
  }

  /**
   * Returns the status together with a digest of the state. The digest is computed incrementally, without blocking the
   * event loop. Calls that arrive during a computation share the next computation. The result is null until the node
   * has recovered.
   */
  statusWithHash(scheduler: Scheduler = this.#options.clock): Promise<ServerStatus | null> {
    this.#nextDigest ??= this.#digest.then(async () => {
      this.#nextDigest = null;
      const made = this.#makeDigest(scheduler);
      this.#digest = made.then(() => undefined);
      return await made;
    });
    return this.#nextDigest;
  }

  async #makeDigest(scheduler: Scheduler): Promise<ServerStatus | null> {
    const status = this.status(false);
    if (status === null) return null;
    const { clock, stateMachine } = this.#options;
    const done = await runInSlices(stateMachine.hashing(), clock, scheduler);
    return done && { ...status, stateHash: done.value };
  }

  get #isFull(): boolean {
    return this.log?.isSpaceLow() ?? false;
  }

  /** Whether the node answers reads and makes writes durable. */
  get isServing(): boolean {
    return this.reads?.isServing !== false && this.#checkDisk(SLOW_WRITE_MS).ok;
  }

  /**
   * Checks whether the disk hangs. A full disk passes this check, because a restart would not free any space. Readiness
   * has a separate check for a full disk.
   */
  #checkDisk(limitMs: number): Check {
    if (this.#isFull) return { name: 'disk', ok: true, detail: FULL };
    const stalledMs = Math.round(this.log?.stalledMs ?? 0);
    const detail =
      stalledMs === 0 ? 'no write is waiting' : `the oldest write has been waiting for ${stalledMs} ms`;
    return { name: 'disk', ok: stalledMs < limitMs, detail };
  }

  /**
   * Checks that the feature level is not about to rise. The check can fail only while the node is starting. Running
   * members therefore stay ready when the last step of an upgrade allows the level to rise.
   */
  #checkLevel(hasLeader: boolean): Check {
    const isStarting = !this.#hasSettledLevel && (this.reads?.sinceFirstMs ?? 0) < LEVEL_WAIT_MS;
    const isDue = hasLeader && isStarting && this.isLevelDue();
    if (hasLeader && !isDue && this.reads?.isServing === true) this.#hasSettledLevel = true;
    const { level } = this.#options.stateMachine;
    return {
      name: 'feature-level',
      ok: !isDue,
      detail: isDue ? `waiting for the feature level to rise from ${level}` : `${level}`,
    };
  }

  liveness(): readonly Check[] {
    return [
      { name: 'event-loop', ok: true, detail: 'responding' },
      this.#checkDisk(STALLED_MS),
      { name: 'node', ok: this.failure === null, detail: this.failure?.message ?? 'has not failed' },
    ];
  }

  readiness(): readonly Check[] {
    const leader = this.node?.status().leader ?? null;
    const isCaughtUp = this.membership?.isCaughtUp ?? true;
    const waitsFor = this.node === null ? null : (this.membership?.waitsFor ?? null);
    const why = waitsFor === null ? '' : `; this node ${waitsFor}`;
    // Without a leader, only the check named `leader` fails. An operator who wants to ignore a missing leader therefore
    // needs to exclude only that check.
    const lacksReads = leader !== null && this.reads?.isServing === false;
    const unprotected = this.whyUnprotected();
    return [
      { name: 'recovered', ok: this.node !== null, detail: this.node === null ? this.activity : 'yes' },
      { name: 'leader', ok: leader !== null, detail: leader ?? `none is known${why}` },
      {
        name: 'caught-up',
        ok: isCaughtUp,
        detail: isCaughtUp ? 'up to date since the start' : 'still catching up, or not a voter yet',
      },
      { name: 'reads', ok: !lacksReads, detail: lacksReads ? NO_READS : 'no read is overdue' },
      this.#checkDisk(SLOW_WRITE_MS),
      this.#checkLevel(leader !== null),
      ...(this.awaitsRoot() ? [{ name: 'root-user', ok: false, detail: AWAITS_ROOT.message }] : []),
      ...(unprotected === null ? [] : [{ name: 'protection', ok: false, detail: unprotected }]),
      { name: 'space', ok: !this.#isFull, detail: this.#isFull ? FULL : 'space for the log is available' },
      { name: 'not-stopping', ok: !this.stopping, detail: this.stopping ? 'is stopping' : 'runs' },
      { name: 'node', ok: this.failure === null, detail: this.failure?.message ?? 'has not failed' },
    ];
  }
}
