import type { Clock, NodeId, ProposalOutcome, RaftNode } from '@seaworthy/core';

import { membersOf } from '../membership/member-reconciler.ts';
import type { PeerHooks } from '../membership/peers.ts';
import { Poll } from '../util/poll.ts';
import { DigestExchange, isDigestRequest, type DigestNetwork, type DigestReport } from './digest-exchange.ts';
import { DigestTable, KEPT_DIGESTS, type Divergence } from './digest-table.ts';
import { runInSlices, type SliceScheduler } from '../util/run-in-slices.ts';
import type { CapturedDigest, ConvergedEvent, DivergedEvent } from './types.ts';

export const DEFAULT_COMPARE_EVERY_MS = 1_000;

/**
 * The interval between checkpoints, as a multiple of the time that the slowest member's digest takes. Digests thus use
 * 1 % of a core.
 */
const PAUSE_PER_COST = 100;
/**
 * A member that is catching up reaches checkpoints in quick succession. After a digest, it skips checkpoints for this
 * multiple of the time that a digest takes.
 */
const SKIP_PER_COST = 25;
/** After a digest that took this long, the next one may be slow enough to need `wrapSlow`. */
const SLOW_MS = 20;
const MAX_TICK_MS = 5_000;
/**
 * If no majority agrees, the verdict is delayed to wait for missing digests. The delay is this many ticks, plus a
 * multiple of the time that a digest takes.
 */
const GRACE_TICKS = 3;
const GRACE_PER_COST = 10;

export type DigestEvent =
  | DivergedEvent
  | ConvergedEvent
  | { readonly type: 'warning'; readonly code: 'digest_failed'; readonly message: string };

export interface DigestMonitorOptions {
  readonly clock: Clock;
  /** The minimum time between two comparisons. If it is 0, this member takes no part in comparisons. */
  readonly intervalMs: number;
  /**
   * Creates the log entry at which the state machine calls `onCheckpoint`. Returns null as long as some member cannot
   * read such an entry.
   */
  readonly checkpoint: (restarts: boolean) => Uint8Array | null;
  /**
   * Given the versions of the members' digests at one index, returns whether a checkpoint must restart the members'
   * running checksums.
   */
  readonly needsRestart?: (versions: readonly string[]) => boolean;
  /** Captures the digest of the state as it is now. May throw. */
  readonly capture: () => CapturedDigest;
  /**
   * Wraps the computation of a digest that may be slow, which is the first digest after a restart or after a slow
   * digest. The wrapper may delay the call of `compute`, provided that it keeps the state from changing until then.
   */
  readonly wrapSlow?: (compute: () => Promise<void>) => Promise<void>;
  /** Paces a digest that is computed in pieces. Default: the clock. */
  readonly scheduler?: SliceScheduler;
  readonly onEvent: (event: DigestEvent) => void;
}

export interface DigestMember {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'status' | 'subscribe'> & {
    propose(command: Uint8Array, settle: (outcome: ProposalOutcome<unknown>) => void): void;
  };
  readonly network: DigestNetwork;
  /** The identity of the cluster. */
  readonly identity: string;
}

interface Running extends DigestMember {
  readonly table: DigestTable;
  readonly exchange: DigestExchange;
  /**
   * The last index of the log when the monitor started. Checkpoints up to this index are being replayed, and are
   * skipped unless they are the last entry of the log.
   */
  readonly replayed: number;
}

/**
 * Detects divergence of replicas, like etcd's corruption check. The leader proposes a checkpoint entry when the log
 * has grown; every member digests its state at that entry, and compares with the digests of the others.
 */
export class DigestMonitor {
  readonly #options: DigestMonitorOptions;
  readonly #tickMs: number;
  #running: Running | null = null;
  #poll: Poll | null = null;
  /** The newest checkpoint that was not skipped, and when it was applied. */
  #covered = 0;
  #coveredAt = 0;
  /** When the recent digests were finished, by index. */
  #finished: readonly { readonly index: number; readonly at: number }[] = [];
  /**
   * The costs of the last two digests. The lower one is used, because a pause of the process can inflate a single
   * measurement.
   */
  #costs: readonly [number, number] = [0, 0];
  /** How long `wrapSlow` delayed the latest digest. */
  #waitedMs = 0;
  readonly #peerCosts = new Map<string, number>();
  /** The highest index for which another member lacks a digest. */
  #requested = 0;
  #appliedAtTick = 0;
  #isProposing = false;
  #isComputing = false;
  #isFailing = false;
  #hasDigested = false;

  constructor(options: DigestMonitorOptions) {
    this.#options = options;
    this.#tickMs = Math.min(options.intervalMs / 2, MAX_TICK_MS);
  }

  /** The members whose state currently differs. */
  get diverged(): ReadonlyMap<string, Divergence> {
    return this.#running?.table.diverged ?? new Map();
  }

  /** The newest index at which this member was compared with another; 0 if there is none. */
  get comparedAt(): number {
    return this.#running?.table.comparedAt ?? 0;
  }

  /** The processor time of the latest digest. */
  get lastCostMs(): number {
    return this.#costs[1];
  }

  /** Starts comparing. Call it once Raft is running. */
  attach(member: DigestMember): void {
    const { clock, intervalMs } = this.#options;
    if (intervalMs === 0) return;
    const { node, network, identity } = member;
    const table = new DigestTable(node.id);
    const ownReport = (): DigestReport => ({
      member: node.id,
      identity,
      digests: [...table.digestsOf(node.id)],
      costMs: this.#ownCostMs,
      uncovered: this.#uncovered(node.status().applied),
    });
    const onReport = (report: DigestReport): void => this.#onReport(report);
    const exchange = new DigestExchange({ clock, network, ownReport, onReport });
    const running = { ...member, table, exchange, replayed: node.status().last };
    this.#running = running;
    this.#coveredAt = clock.monotonicNow();
    this.#poll = new Poll(clock, this.#tickMs, () => this.#tick(running)).follow(node, { progress: true });
  }

  stop(): void {
    this.#running = null;
    this.#poll?.stop();
  }

  /** Call within `apply`, at a checkpoint entry. It does not throw. */
  onCheckpoint(index: number): void {
    const running = this.#running;
    if (running === null || this.#isComputing) return;
    if (index <= running.replayed && index < running.node.status().last) return;
    const { clock, wrapSlow } = this.#options;
    const start = clock.monotonicNow();
    if (start < this.#coveredAt + SKIP_PER_COST * Math.min(...this.#costs)) return;
    this.#covered = index;
    this.#coveredAt = start;
    this.#isComputing = true;
    const mayBeSlow = this.#hasDigested ? this.lastCostMs >= SLOW_MS : running.replayed > 0;
    this.#hasDigested = true;
    const compute = (): Promise<void> => this.#compute(running, index, start);
    void (mayBeSlow && wrapSlow !== undefined ? wrapSlow(compute) : compute());
  }

  /** Answers another member's request for digests. Returns null while this member is not taking part in comparisons. */
  answer(request: unknown): DigestReport | null {
    return this.#running?.exchange.answer(request) ?? null;
  }

  /** Captures the digest now, and finishes it outside of `apply`. */
  #compute(running: Running, index: number, askedAt: number): Promise<void> {
    const { clock, capture } = this.#options;
    return new Promise((resolve) => {
      if (this.#running === null) return resolve();
      const start = clock.monotonicNow();
      try {
        this.#waitedMs = start - askedAt;
        const captured = capture();
        const costMs = clock.monotonicNow() - start;
        clock.defer(() => resolve(this.#finish(running, index, captured, costMs)));
      } catch (error) {
        this.#isComputing = false;
        this.#costs = [this.#costs[1], clock.monotonicNow() - start];
        clock.defer(() => resolve(this.#onFailure(error)));
      }
    });
  }

  async #finish(running: Running, index: number, captured: CapturedDigest, captureMs: number): Promise<void> {
    const { clock, scheduler = clock } = this.#options;
    const { version, value: work } = captured;
    const done =
      typeof work === 'string'
        ? { value: work, costMs: 0 }
        : await runInSlices(work, clock, scheduler, () => this.#running === null).catch((error: unknown) => {
            this.#onFailure(error);
            return null;
          });
    this.#isComputing = false;
    if (done === null || this.#running === null) return;
    this.#isFailing = false;
    this.#costs = [this.#costs[1], captureMs + done.costMs];
    this.#finished = [...this.#finished, { index, at: clock.monotonicNow() }].slice(-KEPT_DIGESTS);
    running.table.add(running.node.id, [{ index, version, value: done.value }]);
    this.#poll?.wake();
    this.#spread(running);
    this.#judge(running);
  }

  /** Warns once for a series of failures. */
  #onFailure(error: unknown): void {
    if (this.#isFailing || this.#running === null) return;
    this.#isFailing = true;
    const why = error instanceof Error ? error.message : typeof error === 'string' ? error : 'it threw';
    const message = `this member is not compared with the others, because its digest failed: ${why}`;
    this.#options.onEvent({ type: 'warning', code: 'digest_failed', message });
  }

  #onReport({ member, digests, costMs, uncovered }: DigestReport): void {
    const running = this.#running;
    if (running === null || !othersOf(running).includes(member as NodeId)) return;
    this.#peerCosts.set(member, costMs);
    this.#requested = Math.max(this.#requested, uncovered);
    running.table.add(member, digests);
    this.#poll?.wake();
    this.#judge(running);
  }

  /** Returns whether a checkpoint, an exchange or a verdict is still pending. */
  #tick(running: Running): boolean {
    const { role, leader, applied } = running.node.status();
    const others = othersOf(running);
    for (const id of this.#peerCosts.keys()) if (!others.includes(id as NodeId)) this.#peerCosts.delete(id);
    const isUncovered = this.#uncovered(applied) > 0;
    const isIdle = applied === this.#appliedAtTick;
    this.#appliedAtTick = applied;
    const isWanted = isUncovered || (this.#requested > 0 && this.#requested >= this.#covered);
    const restarts = role === 'leader' && this.#needsRestart(running);
    if (this.#isDue()) {
      if (role === 'leader' && (isWanted || restarts) && others.length > 0) this.#propose(running, restarts);
      // After a restart or a snapshot in an idle cluster, only this member knows that a checkpoint is needed.
      if (role !== 'leader' && leader !== null && isUncovered && isIdle) void running.exchange.send(leader);
    }
    this.#spread(running);
    const newest = this.#finished.at(-1)?.index ?? 0;
    const isInGrace = this.#overdue < newest;
    this.#judge(running);
    return isInGrace || running.exchange.isLacking(newest) || ((isWanted || restarts) && others.length > 0);
  }

  #uncovered(applied: number): number {
    return applied > this.#covered ? applied : 0;
  }

  /**
   * The cost of this member's digest. For a slow digest, it includes the time that `wrapSlow` waited, because calls are
   * blocked during that wait too.
   */
  get #ownCostMs(): number {
    const costMs = Math.min(...this.#costs);
    return costMs < SLOW_MS ? costMs : costMs + this.#waitedMs;
  }

  get #highestCostMs(): number {
    return Math.max(this.#ownCostMs, ...this.#peerCosts.values());
  }

  #isDue(): boolean {
    const { clock, intervalMs, checkpoint } = this.#options;
    const pauseMs = Math.max(intervalMs, PAUSE_PER_COST * this.#highestCostMs);
    return (
      !this.#isComputing && clock.monotonicNow() >= this.#coveredAt + pauseMs && checkpoint(false) !== null
    );
  }

  #needsRestart(running: Running): boolean {
    const versions = [running.node.id, ...othersOf(running)].flatMap(
      (id) => running.table.digestsOf(id).find(({ index }) => index === this.#covered)?.version ?? [],
    );
    return this.#options.needsRestart?.(versions) ?? false;
  }

  #propose({ node }: Running, restarts: boolean): void {
    const entry = this.#options.checkpoint(restarts);
    if (entry === null || this.#isProposing) return;
    this.#isProposing = true;
    // After a failure, the next tick or the next leader tries again.
    node.propose(entry, () => (this.#isProposing = false));
  }

  #spread(running: Running): void {
    running.exchange.spread(othersOf(running), this.#finished.at(-1)?.index ?? 0);
  }

  /** The newest index for which the grace period for missing digests has expired. */
  get #overdue(): number {
    const { clock } = this.#options;
    const before = clock.monotonicNow() - GRACE_TICKS * this.#tickMs - GRACE_PER_COST * this.#highestCostMs;
    return this.#finished.findLast(({ at }) => at <= before)?.index ?? 0;
  }

  #judge(running: Running): void {
    const members = [running.node.id, ...othersOf(running)];
    for (const event of running.table.judge(members, this.#overdue)) this.#options.onEvent(event);
  }
}

function othersOf({ node }: DigestMember): readonly NodeId[] {
  return membersOf(node.status().configuration).filter((id) => id !== node.id);
}

/** Adds the handler for digest requests to the peer hooks. */
export function withDigests(
  { facts, judge, onObjection, answer }: PeerHooks,
  monitor: DigestMonitor,
): PeerHooks {
  return {
    facts,
    judge,
    onObjection,
    answer: async (question, from) =>
      isDigestRequest(question) ? monitor.answer(question) : await answer(question, from),
  };
}
