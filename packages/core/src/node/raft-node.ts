import { RaftError } from '../errors.ts';
import type { Effect } from '../raft/effect.ts';
import type { Input } from '../raft/input.ts';
import type { MembershipChange } from '../raft/membership-change.ts';
import type { Message } from '../raft/message.ts';
import { Raft } from '../raft/raft.ts';
import type { Configuration, Entry, LogPosition, NodeId, SnapshotMeta } from '../raft/types.ts';
import { Applier } from './applier.ts';
import { DataLossGuard } from './data-loss-guard.ts';
import { Distances } from './distances.ts';
import { DurableQueue } from './durable-queue.ts';
import { Excuses } from './excuses.ts';
import { Intake, type Success } from './intake.ts';
import { Listeners } from './listeners.ts';
import { MembershipWaiters } from './membership-waiters.ts';
import { MetricsRecorder, type NodeMetrics } from './metrics.ts';
import { mostAdvancedVoter, peersOf } from './peers.ts';
import { PendingReads, type SettleRead } from './pending-reads.ts';
import type { SettleProposal } from './pending-proposals.ts';
import { ProgressWatch } from './progress-watch.ts';
import { Proposals } from './proposals.ts';
import type { Recovered } from './recovery.ts';
import { acceptedMembership, listOfChanges, stopped } from './refusals.ts';
import { RemovalWatch } from './removal-watch.ts';
import { withCheckedRestore } from './restore.ts';
import { applierPaceOf, maxUnappliedBytesOf, raftConfigOf, tickMsOf } from './settings.ts';
import { watchSlowElections } from './slow-elections.ts';
import { statusOf } from './status.ts';
import { SnapshotSchedule } from './snapshot-schedule.ts';
import { snapshotPositionOf, Snapshots, type SnapshotHost } from './snapshots.ts';
import { readStoredEntries } from './stored-entries.ts';
import { Ticker } from './ticker.ts';
import { Transfers } from './transfers.ts';
import type { NodeEvent, NodeInspection, NodeOptions, NodeStatus, NodeWarning, StepWatch } from './types.ts';
import { asError } from './values.ts';

/**
 * A member of a Raft cluster. It drives the protocol through the ports (clock, stores and transport) that it was given.
 * Created by {@link startNode}.
 */
export class RaftNode<Result> {
  readonly id: NodeId;
  readonly #options: NodeOptions<Result>;
  readonly #raft: Raft;
  readonly #onStep: StepWatch | undefined;
  readonly #applier: Applier<Result>;
  readonly #host: SnapshotHost;
  readonly #snapshots: Snapshots;
  readonly #proposals: Proposals<Result>;
  readonly #reads = new PendingReads();
  readonly #members = new MembershipWaiters();
  readonly #metrics = new MetricsRecorder();
  readonly #progress = new ProgressWatch();
  readonly #excuses = new Excuses();
  readonly #distances: Distances;
  readonly #removal: RemovalWatch;
  readonly #transfers = new Transfers((event) => this.#emit(event));
  readonly #listeners: Listeners;
  readonly #guard: DataLossGuard;
  readonly #warnOfSlowElection: () => void;
  readonly #schedule: SnapshotSchedule;
  readonly #maxUnappliedBytes: number;
  readonly #ticker: Ticker;
  readonly #intake: Intake<Result>;
  #readIds = 0;
  /** Messages and events that wait for the disk. */
  readonly #held = new DurableQueue();
  #stopped: Promise<void> | null = null;
  #halted = false;
  /**
   * @internal Whether clients of this node wait for changes that others make. A follower then hears of each commit at
   * once, which costs messages.
   */
  awaitsCommits: () => boolean = () => false;

  constructor(options: NodeOptions<Result>, restored: Recovered) {
    const config = raftConfigOf(options);
    this.id = options.id;
    this.#options = options;
    this.#listeners = new Listeners(options.callbackErrors === 'fail' ? (error) => this.#fail(error) : null);
    if (typeof options.onEvent === 'function') this.#listeners.add(options.onEvent);
    this.#schedule = new SnapshotSchedule(options, restored.snapshotBytes);
    this.#maxUnappliedBytes = maxUnappliedBytesOf(options);
    this.#ticker = new Ticker(options.clock, tickMsOf(options), {
      role: () => this.#raft.view().role,
      idleTicks: () => this.#raft.idleTicks,
      tick: (count, now) => this.#tick(count, now),
    });
    this.#raft = new Raft(config, restored);
    this.#distances = new Distances(options.clock, options.transport);
    this.#removal = new RemovalWatch(this.id, this.#raft.view().configuration);
    this.#intake = new Intake(options, this.#listeners, ({ commands, proposals, reads }) => {
      if (proposals.length > 0) this.#proposals.take(commands, proposals);
      if (reads.length > 0) this.#takeReads(reads);
    });
    const warn = (warning: NodeWarning): void => this.#emit(warning);
    const electionMs = config.electionTicks * tickMsOf(options);
    this.#guard = new DataLossGuard(this.#raft, options, warn, electionMs);
    this.#warnOfSlowElection = watchSlowElections(this.#raft, electionMs, warn);
    const machine = withCheckedRestore(options.stateMachine, warn);
    const log = { store: options.logStore, durable: () => this.#raft.view().durable };
    this.#applier = new Applier(machine, applierPaceOf(options, electionMs), this.#raft.snapshotIndex, log, {
      onApplied: (commands, results, last) => this.#onApplied(commands, results, last),
      onRestored: (last) => {
        this.#proposals.passed(last, true);
        this.#reads.applied(last);
      },
      onError: (error) => this.#fail(error),
    });
    this.#applier.enqueueStored(this.#raft.view().commit);
    this.#proposals = new Proposals(
      {
        step: (input) => this.#step(input),
        isHalted: () => this.#halted,
        isOverloaded: () => this.#isOverloaded(),
        applied: () => this.#applier.applied,
      },
      2 * config.electionTicks,
    );
    this.#host = {
      step: (input) => this.#step(input),
      emit: (event) => this.#emit(event),
      fail: (error) => this.#fail(error),
      isHalted: () => this.#halted,
      applied: () => snapshotPositionOf(this.#raft, this.#applier.applied),
      schedule: this.#schedule,
      onRested: () => this.#snapshotIfDue(),
      raft: this.#raft,
    };
    this.#snapshots = new Snapshots(options, this.#host, config.seed);
    this.#onStep = options.watchSteps?.(this.inspect());
  }

  /** @internal Joins the cluster. */
  async run(warnings: readonly NodeWarning[] = []): Promise<void> {
    const { term, votedFor, last, snapshot, configuration } = this.#raft.view();
    this.#emit({ type: 'started', term, votedFor, last, snapshot });
    for (const warning of warnings) this.#emit(warning);
    this.#setPeers(configuration);
    await this.#options.transport.start({
      onMessage: (from, message) => this.#receive(from, message),
      onSnapshotOffer: (from, offer) => this.#snapshots.consider(from, offer),
      onSnapshot: (from, offer, offset, chunks) => this.#snapshots.receive(from, offer, offset, chunks),
      // Deferred, because a transport may report a peer as unreachable while it is sending the messages of a step that
      // has not finished.
      onUnreachable: (peer) => this.#options.clock.defer(() => this.#step({ type: 'unreachable', peer })),
    });
    this.#ticker.start();
    // Deferred, so that `startNode` returns the node to its caller before the node applies anything.
    if (this.#options.committed) this.#options.clock.defer(() => this.#step({ type: 'replay' }));
    this.#applier.resume();
  }

  /** Replicates a copy of `command`. Resolves with the state machine's answer once it was applied here; rejects with a `RaftError`. */
  propose(command: Uint8Array): Promise<Success<SettleProposal<Result>>>;
  /**
   * Replicates `command`. `settle` is called exactly once, and never synchronously from this call. It receives the
   * state machine's result once the command was applied on this node, or the reason for the failure.
   *
   * The node processes the command later in this turn of the event loop, and may have another role by then. `finish` is
   * called right before that, and may still change the bytes. Use it for data that only a leader may write into a
   * command, such as the time. If `finish` is given, the bytes are not copied, and must not change after `finish` has
   * run.
   */
  propose(command: Uint8Array, settle: SettleProposal<Result>, finish?: () => void): void;
  propose(command: Uint8Array, settle?: SettleProposal<Result>, finish?: () => void): unknown {
    return this.#intake.propose(command, settle, finish);
  }

  /** Resolves once the local state machine may answer a linearizable read; rejects with a `RaftError`. */
  read(): Promise<Success<SettleRead>>;
  /**
   * Calls `settle` once the local state machine may answer a linearizable read (ReadIndex, thesis §6.4). `settle` is
   * never called synchronously from this call. A follower asks the leader up to which index it must have applied the
   * log.
   */
  read(settle: SettleRead): void;
  read(settle?: SettleRead): unknown {
    return this.#intake.read(settle);
  }

  /** @internal Whether this node leads, but a follower may have committed early what this node has not applied yet. */
  get mayBeOvertaken(): boolean {
    return this.#raft.announced > this.#applier.applied;
  }

  status(): NodeStatus {
    return statusOf(this.#raft.view(), this.#applier.applied, this.#halted);
  }

  /** Returns the node's internal state, for inspection. */
  inspect(): NodeInspection {
    return {
      view: this.#raft.view(),
      applied: this.#applier.applied,
      termAt: (index) => this.#raft.termAt(index),
    };
  }

  metrics(): NodeMetrics {
    return this.#metrics.read(this.#raft.view(), this.#applier.queuedBytes);
  }

  /** Calls `listener` at every event until the returned function is called. */
  subscribe(listener: (event: NodeEvent) => void): () => void {
    return this.#listeners.add(listener);
  }

  /**
   * Changes any number of members in one step. The change needs only a majority of the old and a majority of the new
   * members, and new voters do not vote before they have caught up. Resolves once the requested membership is
   * committed.
   *
   * Fails with `not_leader`, `invalid_argument`, `quorum_at_risk` or `superseded`, and with `busy` while another change
   * is in progress. Fails with `outcome_unknown` if leadership was lost meanwhile, because the next leader continues a
   * change that has reached its log.
   */
  async changeMembership(changes: readonly MembershipChange[]): Promise<Configuration> {
    if (this.#halted) throw stopped();
    const effects = this.#step({ type: 'change-membership', changes: listOfChanges(changes) });
    const membership = acceptedMembership(effects, this.#raft.view().leader);
    this.#members.supersede();
    const done = this.#members.wait(membership);
    this.#members.look(this.#raft.view());
    return await done;
  }

  /** Hands leadership to `to`, or to the most advanced voter. Resolves with whether this node is not the leader afterwards. */
  async transferLeadership(to?: NodeId): Promise<boolean> {
    const view = this.#raft.view();
    if (view.role !== 'leader' || this.#halted) return true;
    const target = to ?? mostAdvancedVoter(view);
    if (target === undefined) return false;
    this.#step({ type: 'transfer', to: target });
    if (this.#raft.view().transferTo === target) await this.#transfers.wait(target);
    return this.#raft.view().role !== 'leader';
  }

  /** Stops leading at once, if this node is the leader, and asks the most up-to-date voter to campaign. */
  stepDown(): void {
    this.#step({ type: 'step-down' });
  }

  /** Campaigns at once, without a pre-vote. Has no effect on a leader, or on a node that is not a voter. */
  campaign(): void {
    this.#step({ type: 'campaign' });
  }

  /**
   * Tells this node that its leader is certainly gone, so that it need not wait for the election timeout before it
   * considers vote requests. Has no effect with leases, which depend on that wait.
   */
  forgetLeader(): void {
    this.#step({ type: 'forget-leader' });
  }

  /**
   * Tells this node that `peer` is busy, so that the peer's silence during the next `forMs` milliseconds neither starts
   * an election nor makes a leader step down. A later call replaces the duration.
   */
  excuse(peer: NodeId, forMs: number): void {
    this.#excuses.set(peer, forMs, this.#options.clock.monotonicNow());
  }

  /**
   * Takes a snapshot now. Resolves with true once a snapshot of the current or a later state is durable. Resolves with
   * false if the node stops, or if no snapshot could be taken, in which case the event `snapshot-postponed` says why.
   */
  takeSnapshot(): Promise<boolean> {
    return this.#snapshots.take().finally(() => this.#snapshotIfDue());
  }

  /**
   * @internal Like {@link takeSnapshot}, but also removes the snapshots and entries that are older than the new
   * snapshot. Rejects if the snapshot store fails.
   */
  trimStorage(): Promise<boolean> {
    return this.#snapshots.trim().finally(() => this.#snapshotIfDue());
  }

  /** Stops the node, and closes the transport and the log store. Durable data is kept. Safe to call twice. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    this.#halt(stopped());
    await this.#options.transport.close();
    await this.#options.logStore.close();
    this.#listeners.emit({ type: 'stopped' });
  }

  #halt(error: RaftError): void {
    if (this.#halted) return;
    this.#transfers.ended();
    this.#halted = true;
    this.#ticker.stop();
    this.#applier.stop();
    this.#snapshots.end();
    this.#held.clear();
    this.#proposals.abandon(error.message);
    this.#reads.refuseAll(error);
    this.#members.abandon(new RaftError('outcome_unknown', error.message));
  }

  #fail(cause: unknown): void {
    if (this.#halted) return;
    const error = asError(cause);
    this.#halt(new RaftError('stopped', `this node failed: ${error.message}`, { cause }));
    this.#listeners.emit({ type: 'failed', error });
  }

  /** Emits an event, but only while the node is running. Work that ends after the stop is not reported. */
  #emit(event: NodeEvent): void {
    if (!this.#halted) this.#listeners.emit(event);
  }

  #tick(count: number, now: number): void {
    const excused = this.#excuses.at(now) ?? undefined;
    const distances = this.#distances.of(this.#raft.view().peers);
    for (let due = count; due > 0; due--) this.#process({ type: 'tick', now, excused, distances });
    this.#proposals.tick(this.#raft.view().leader !== null);
    this.#showProgress();
  }

  #receive(from: NodeId, message: Message): void {
    if (!this.#guard.admits(from, message)) return;
    this.#distances.received(from, message);
    const awaitsCommits =
      (message.type === 'append-request' || message.type === 'heartbeat-request') &&
      this.awaitsCommits() &&
      this.#options.transport.canSend?.(from, 'commit-request') === true;
    this.#step({ type: 'receive', from, message, overloaded: this.#isOverloaded(), awaitsCommits });
  }

  #showProgress(): void {
    if (this.#listeners.isEmpty || this.#halted) return;
    const event = this.#progress.look(this.#raft.view(), this.#applier.applied);
    if (event !== null) this.#emit(event);
  }

  /**
   * Whether the node should refuse new commands, either because too many committed entries are waiting to be applied,
   * or because the log is running out of disk space.
   */
  #isOverloaded(): boolean {
    if (this.#options.logStore.isSpaceLow?.() === true) return true;
    return this.#applier.queuedBytes > this.#maxUnappliedBytes;
  }

  #takeReads(settles: readonly SettleRead[]): void {
    const id = ++this.#readIds;
    this.#reads.add(id, settles);
    if (this.#halted) this.#reads.refuseAll(stopped());
    else this.#step({ type: 'read', id, now: this.#options.clock.monotonicNow() });
  }

  #step(input: Input): readonly Effect[] {
    this.#ticker.beforeInput();
    const effects = this.#process(input);
    this.#ticker.afterInput();
    return effects;
  }

  #process(input: Input): readonly Effect[] {
    if (this.#halted) return [];
    try {
      const effects = this.#raft.step(input);
      this.#onStep?.(input, effects, this.#raft.view());
      this.#metrics.step(input, effects);
      const writes = effects.some(({ type }) => type === 'persist');
      for (const effect of effects) if (!this.#halted) this.#perform(effect, writes);
      this.#guard.look(input, effects);
      return effects;
    } catch (error) {
      this.#fail(error);
      return [];
    }
  }

  /** `writes` is true if the step has a write for the disk, which should not wait for the state machine. */
  #perform(effect: Effect, writes: boolean): void {
    switch (effect.type) {
      case 'persist':
        this.#awaitDurable(effect.sequence, this.#options.logStore.append(effect));
        return;
      case 'install':
        this.#install(effect.sequence, effect.from, effect.meta);
        return;
      case 'send':
        this.#distances.sent(effect.to, effect.message);
        this.#held.after(effect.after, () => this.#options.transport.send(effect.to, effect.message));
        return;
      case 'apply':
        this.#applier.enqueue(effect.entries, writes);
        if (!this.#members.isEmpty) this.#members.look(this.#raft.view());
        this.#lookForRemoval();
        return;
      case 'load-entries':
      case 'give-entries':
        return readStoredEntries(effect, this.#options, this.#host);
      case 'compact':
        this.#options.logStore.compact(effect.through).catch((error: unknown) => this.#fail(error));
        return;
      case 'send-snapshot':
        void this.#snapshots.send(effect.to, effect.term).then((ok) => this.#metrics.snapshotsSent(ok));
        return;
      case 'read-ready':
        return this.#reads.confirmed(effect, this.#raft.view().term, this.#applier.applied);
      case 'reads-refused':
        return this.#reads.refuse(effect.id, effect.leader);
      case 'forward-ended':
        return this.#proposals.forwardEnded(effect);
      case 'transfer-ended':
        return this.#transfers.ended();
      case 'role':
        this.#distances.reset();
        if (effect.role !== 'leader') this.#abandonAsLeader();
        this.#emit(effect);
        return this.#warnOfSlowElection();
      case 'voted':
        this.#held.after(this.#held.newest, () => this.#emit(effect));
        return;
      case 'configuration':
        this.#setPeers(effect.configuration);
        this.#emit(effect);
        this.#removal.inEffect(effect.index, effect.configuration);
        this.#lookForRemoval();
        return;
      case 'truncated':
      case 'ignored':
        this.#emit(effect);
        return;
      case 'proposed':
      case 'refused':
      case 'forwarded':
      case 'membership-accepted':
      case 'membership-refused':
      case 'snapshot-answer':
        // These effects are direct answers to the step that caused them. The caller of that step reads them from its
        // return value.
        return;
    }
  }

  #awaitDurable(sequence: number, write: Promise<void>): void {
    this.#held.issued(sequence);
    write.then(
      () => {
        if (this.#halted) return;
        this.#held.durable(sequence);
        this.#step({ type: 'persisted', sequence });
      },
      (error: unknown) => this.#fail(error),
    );
  }

  #abandonAsLeader(): void {
    this.#proposals.leadershipLost();
    this.#members.abandon(
      new RaftError('outcome_unknown', 'leadership was lost before the change was complete'),
    );
  }

  #lookForRemoval(): void {
    if (this.#removal.isPending && this.#removal.isFinal(this.#raft.view().commit))
      this.#emit({ type: 'removed', index: this.#raft.view().commit });
  }

  #setPeers(configuration: Configuration): void {
    this.#options.transport.setPeers(peersOf(this.id, configuration));
  }

  #onApplied(commands: readonly Entry[], results: readonly Result[], last: LogPosition): void {
    for (const [offset, entry] of commands.entries()) {
      this.#proposals.applied(entry, results[offset] as Result);
      this.#schedule.applied(entry);
    }
    this.#proposals.passed(last, false);
    this.#reads.applied(last);
    this.#snapshotIfDue();
  }

  #snapshotIfDue(): void {
    if (this.#halted || this.#snapshots.isBusy) return;
    if (!this.#schedule.isDue(this.#applier.applied - this.#raft.snapshotIndex)) return;
    // By the time this snapshot is done, enough entries may have been applied for the next snapshot to be due. It is
    // checked here, because no further entry may arrive to trigger the check.
    void this.#snapshots.take().then(() => this.#snapshotIfDue());
  }

  #install(sequence: number, from: NodeId, meta: SnapshotMeta): void {
    const { logStore, snapshotStore } = this.#options;
    const reset = logStore.reset({ index: meta.index, term: meta.term });
    const restored = this.#applier
      .restore(meta, this.#schedule.measure(snapshotStore.read(meta)))
      .then(() => {
        this.#schedule.begin();
        this.#schedule.succeeded();
        this.#emit({ type: 'snapshot-installed', from, index: meta.index, term: meta.term });
      });
    const installed = Promise.all([reset, restored]).then(() => undefined);
    this.#awaitDurable(sequence, installed);
    void this.#snapshots.keepUntil(installed);
  }
}
