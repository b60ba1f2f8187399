import {
  systemClock,
  type Cancel,
  type Clock,
  type NodeEvent,
  type NodeStatus,
  type RaftNode,
  type SnapshotStore,
} from '@seaworthy/core';

import { DEFAULT_COMPARE_EVERY_MS, DigestMonitor, withDigests } from '../digest/digest-monitor.ts';
import { digestOfMachine, resultsBeginApart } from '../digest/digest-of-machine.ts';
import { ReplicaError } from '../errors.ts';
import { NEWEST_FORMAT } from '../machine/format.ts';
import { ReplicatedMachine, type Outcome } from '../machine/replicated-machine.ts';
import { StateHold } from '../machine/state-hold.ts';
import type { AnyStateMachine, CommandOf, ResultOf } from '../machine/types.ts';
import { Member, type MemberProgram } from '../node/member.ts';
import { commonLevel } from '../membership/common-level.ts';
import type { MemberList } from '../membership/member-list.ts';
import type { Change } from '../membership/peer-requests.ts';
import { TimedLogStore } from '../metrics/timed-log-store.ts';
import { announceSnapshots } from '../pauses/announce-snapshots.ts';
import { PauseAnnouncer } from '../pauses/pause-announcer.ts';
import { Calls } from '../proposals/calls.ts';
import { checkCallOptions } from '../proposals/check-options.ts';
import { copyOfResult } from '../proposals/read-result.ts';
import type { CallOptions, ProposeOptions } from '../proposals/types.ts';
import { readBackup } from '../recovery/read-backup.ts';
import { within } from '../util/deadline.ts';
import { every } from '../util/every.ts';
import { REPLICA_REMEDIES } from '../util/remedies.ts';
import { checkMember } from './check-options.ts';
import { EventSink } from './event-sink.ts';
import { formatOf, withFormat } from './format-hooks.ts';
import { InitialState } from './initial-state.ts';
import { LeaderWork } from './leader-work.ts';
import { isAdvancing, Replay, untilReplayed } from './replay.ts';
import { ReplicaMetrics } from './replica-metrics.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS, memberOptionsOf, type ReplicaSettings } from './settings.ts';
import { takeSnapshot } from './take-snapshot.ts';
import type { Leadership, Replica, ReplicaMember } from './types.ts';

/**
 * Time limits for the phases of a stop, in milliseconds. The limit for closing is long, so that the directory has been
 * released by the time the stop resolves.
 */
const DRAIN_MS = 2_500;
const CLOSE_MS = 30_000;
/** If a wait for the other members lasts this long, the replica warns. */
const LONG_WAIT_MS = 10_000;
/** How long the replay waits for the program's first call, in election timeouts. */
const FIRST_CALL_ELECTIONS = 10;
/** The interval at which a member that holds back a command writes a reading of its clock. */
const OFFER_CLOCK_MS = 500;

/** A {@link Replica} within this process. */
export class LocalReplica<Machine extends AnyStateMachine> implements Replica<Machine> {
  readonly closed: Promise<void>;
  readonly #settings: ReplicaSettings<Machine>;
  readonly #clock: Clock;
  readonly #events: EventSink;
  readonly #machine: ReplicatedMachine<Machine>;
  readonly #member: Member<Outcome>;
  readonly #calls: Calls<Machine>;
  readonly #digests: DigestMonitor;
  readonly #pauses: PauseAnnouncer;
  readonly #leaderWork: LeaderWork<Machine>;
  readonly #metrics: ReplicaMetrics;
  readonly #hold: StateHold;
  readonly #replay: Replay;
  /** The index up to which the log was known to be committed before this start. */
  #committed = 0;
  #isReplayed = false;
  #isOpen = false;
  #failure: Error | null = null;
  #stopped: Promise<void> | null = null;
  #settleClosed: () => void = () => undefined;
  #cancelWarning: Cancel = () => undefined;
  #cancelFirstCall: Cancel = () => undefined;

  constructor(settings: ReplicaSettings<Machine>) {
    const { nodeId: id, compareEveryMs = DEFAULT_COMPARE_EVERY_MS } = settings;
    const events = new EventSink(id, settings.onEvent);
    const options = memberOptionsOf(settings, {
      onWarning: ({ code, message }) => this.#warn(code, message),
      onRemoved: () => this.#onRemoved(),
    });
    const { clock } = options;
    const hold = new StateHold(clock);
    const machine = new ReplicatedMachine(settings.stateMachine, hold);
    this.#settings = settings;
    this.#clock = clock;
    this.#events = events;
    this.#machine = machine;
    this.#hold = hold;
    this.#replay = new Replay(machine);
    this.#pauses = new PauseAnnouncer(clock);
    this.#member = new Member(options, this.#program());
    this.#calls = new Calls({
      id,
      machine,
      clock,
      memberLevel: () => this.#member.commonLevel,
      memberFormat: (unreported) =>
        commonLevel(this.node, this.#member.transport, NEWEST_FORMAT, unreported, formatOf),
      waitsFor: () => this.#member.membership?.waitsFor ?? null,
    });
    this.#digests = new DigestMonitor({
      clock,
      intervalMs: compareEveryMs,
      checkpoint: (restarts) => machine.digestEntry(restarts),
      needsRestart: resultsBeginApart,
      capture: () =>
        digestOfMachine(machine.user, {
          isJson: machine.kind === 'json',
          results: machine.resultsChecksum,
          hold,
        }),
      wrapSlow: (compute) => hold.until(this.#pauses.during(compute)),
      onEvent: events.emit,
    });
    this.#leaderWork = new LeaderWork(this.#calls, clock);
    this.#metrics = new ReplicaMetrics(this.#member, this.#digests);
    // Skip the checkpoint while the state is in doubt, because the other members must not see such a state. The monitor
    // later asks for a new checkpoint to replace the skipped one.
    machine.onDigest = (index) => void (this.#replay.trusted !== null || this.#digests.onCheckpoint(index));
    machine.onLevel = (level) => events.emit({ type: 'level', level });
    this.closed = new Promise((resolve, reject) => {
      this.#settleClosed = () => (this.#failure === null ? resolve() : reject(this.#failure));
    });
    // A program need not await `closed`, because the failure is also reported as an event.
    this.closed.catch(() => undefined);
  }

  get stateMachine(): Machine {
    const failure = this.#failure;
    if (failure instanceof ReplicaError && ['apply_failed', 'invalid_state_machine'].includes(failure.code))
      throw new ReplicaError(
        'stopped',
        `this replica has stopped, and its state is wrong: ${failure.message}`,
        {
          cause: failure,
        },
      );
    // A program that took this state for the whole one could overwrite what it had stored.
    if (this.#isBehind && !this.#replay.isApplying)
      throw new ReplicaError(
        'replay_pending',
        "replica.stateMachine is incomplete, because this member has not applied its log since the restart. Await replica.ready() first, or set the option replay: 'before'. To set up the state machine, use the object that you passed to startReplica()",
      );
    return this.#machine.user;
  }

  get level(): number {
    return this.#machine.level;
  }

  /** For the simulator. Null until this member belongs to a cluster. */
  get node(): RaftNode<Outcome> | null {
    return this.#member.node;
  }

  propose(command: CommandOf<Machine>, options?: ProposeOptions): Promise<ResultOf<Machine>> {
    this.#openReplay();
    return this.#calls.propose(command, options);
  }

  read<Value>(query: (stateMachine: Machine) => Value, options?: CallOptions): Promise<Value> {
    this.#openReplay();
    return this.#calls.read(query, options);
  }

  openSession(options?: CallOptions): Promise<number> {
    this.#openReplay();
    return this.#calls.openSession(options);
  }

  closeSession(session: number, options?: CallOptions): Promise<void> {
    this.#openReplay();
    return this.#calls.closeSession(session, options);
  }

  ready(options?: CallOptions): Promise<void> {
    this.#openReplay();
    return this.#calls.ready(options);
  }

  whileLeader(work: (leadership: Leadership<Machine>) => unknown): Promise<void> {
    this.#openReplay();
    return this.#leaderWork.add(work);
  }

  async takeSnapshot(): Promise<void> {
    this.#openReplay();
    if (this.node === null) await this.ready();
    if (this.#isBehind) await this.#untilReplayed(this.#committed);
    await takeSnapshot(this.node as RaftNode<Outcome>, () => this.#stopped !== null);
  }

  metrics(): string {
    return this.#metrics.toText();
  }

  async *backup(options?: CallOptions): AsyncGenerator<Uint8Array, void, undefined> {
    await this.ready(checkCallOptions('backup', options));
    const { applied } = this.status() as NodeStatus;
    await this.takeSnapshot();
    yield* readBackup(this.#member.snapshotStore as SnapshotStore, applied, options?.signal);
  }

  status(): NodeStatus | null {
    // The node's status shares its lists of members with Raft.
    return copyOfResult(this.node?.status() ?? null);
  }

  async members(options?: CallOptions): Promise<readonly ReplicaMember[]> {
    checkCallOptions('members', options);
    this.#openReplay();
    // Once the node runs, there is no wait for a leader. Without a leader, the result is this member's own list.
    if (this.node === null || this.#stopped !== null) await this.ready(options);
    const { members } = (await this.#change({ type: 'list' })) as MemberList;
    return members.map(({ id, name, role, leader, peerAddress, active }) => ({
      id,
      name,
      role,
      leader,
      address: peerAddress,
      active,
    }));
  }

  async removeMember(member: string, options?: CallOptions): Promise<void> {
    checkMember('removeMember', member);
    await this.ready(checkCallOptions('removeMember', options));
    await this.#change({ type: 'remove', id: member });
  }

  async transferLeadership(to?: string, options?: CallOptions): Promise<void> {
    if (to !== undefined) checkMember('transferLeadership', to);
    await this.ready(checkCallOptions('transferLeadership', options));
    await this.#change({ type: 'lead', to: to ?? null });
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** Opens the replica. If a step fails, everything that was already opened is closed again. */
  async open(): Promise<void> {
    this.#machine.claim();
    await this.#member.open().catch((error: unknown) => (this.#failure ??= error as Error));
    if (this.#failure !== null) {
      await (this.#stopped ??= this.#close());
      throw this.#failure;
    }
    this.#isOpen = true;
    if (this.node === null)
      this.#cancelWarning = this.#clock.schedule(LONG_WAIT_MS, () => this.#warnOfWait());
  }

  /**
   * Opens the replica. Resolves once the replica has applied the entries that it knew to be committed, or has stopped.
   */
  async openAndReplay(): Promise<void> {
    await this.open();
    this.#openReplay();
    await this.#untilReplayed(Infinity);
  }

  /**
   * Applies the entries that this member knew to be committed, before the program has received the replica. The
   * program's listener may need the replica, so the events of this replay are delivered afterwards. If the replay fails,
   * the replica is closed without an event, and the error is thrown.
   */
  async replayNow(): Promise<void> {
    if (!this.#isBehind) return this.#openReplay();
    this.#events.hold();
    this.#replay.admit(this.#committed);
    if (await isAdvancing(this.#clock)) await this.#untilReplayed(this.#committed);
    // The events are released in the task directly after the task in which the program gets the replica, so the node
    // answers no call before they are delivered.
    const nextTask = new Promise<void>((resolve) => systemClock.defer(resolve));
    this.#releaseEventsSoon();
    await nextTask;
    if (this.#failure !== null) {
      await this.#stopped;
      throw this.#failure;
    }
    this.#openReplay();
    // On a test's clock, the first attempt may have run too early.
    this.#releaseEventsSoon();
  }

  /** Leaves the replay to the program's first call, and limits the wait for that call. */
  replayAtFirstCall(): void {
    if (this.#stopped !== null) return;
    const { electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS } = this.#settings;
    const cancels = [
      this.#clock.schedule(FIRST_CALL_ELECTIONS * electionTimeoutMs, () => this.#openReplay()),
      // Otherwise, a member that has been called would find nobody to confirm its clock, and its commands would get the
      // time at which the cluster was stopped.
      every(this.#clock, OFFER_CLOCK_MS, () => void (this.#replay.isHolding && this.#calls.offerClock())),
    ];
    this.#cancelFirstCall = () => cancels.forEach((cancel) => cancel());
  }

  /** Whether entries that were committed before this start have yet to be applied. */
  get #isBehind(): boolean {
    // Once the replay is over, the node is no longer asked, since every use of `stateMachine` comes here.
    if (this.node === null || this.#isReplayed) return false;
    this.#isReplayed = this.node.status().applied >= this.#committed;
    return !this.#isReplayed;
  }

  /** Lets the node apply all commands, from its next task on. */
  #openReplay(): void {
    if (this.#replay.isOpen || this.#stopped !== null) return;
    this.#cancelFirstCall();
    this.#replay.admit(Infinity);
  }

  async #untilReplayed(limit: number): Promise<void> {
    if (this.node !== null) await untilReplayed(this.node, this.#clock, () => this.#stopped !== null, limit);
  }

  #releaseEventsSoon(): void {
    this.#clock.defer(() => {
      if (this.#replay.isOpen) this.#events.release();
    });
  }

  #program(): MemberProgram<Outcome> {
    const [machine, replay] = [this.#machine, this.#replay];
    const initial = new InitialState(machine, (message) => this.#warn('initial_state_unknown', message));
    const announce = announceSnapshots(this.#pauses, this.#hold, this.#clock);
    return {
      stateMachine: replay,
      applyGate: (entries) => replay.gate(entries),
      wrapSnapshot: (take) => replay.trusted?.then(() => announce(take)) ?? announce(take),
      latestDigest: () => replay.digest,
      traits: {
        release: `replica of level ${machine.newestLevel}`,
        newestLevel: machine.newestLevel,
        level: () => machine.level,
        clientUrl: () => '',
        report: () => null,
        remedies: REPLICA_REMEDIES,
        listAddsMembers: true,
        adoptsLegacyData: false,
      },
      openLog: ({ logStore }) => (this.#metrics.log = new TimedLogStore(logStore, this.#clock)),
      onCertificates: (certificates) => this.#metrics.certificates.push(certificates),
      extendHooks: (hooks) =>
        initial.extend(
          withFormat(withDigests(this.#pauses.extend(hooks), this.#digests), machine, () => this.#onTooOld()),
        ),
      prepare: async (start) => {
        initial.attach(start);
        await initial.reset(start);
        this.#committed = this.#member.committed?.index ?? 0;
      },
      onNode: (node) => this.#onNode(node),
      onEvent: (event) => this.#onEvent(event),
      onRefused: (error) => this.#fail(error),
    };
  }

  #onNode(node: RaftNode<Outcome>): void {
    const { network, membership } = this.#member;
    this.#cancelWarning();
    this.#calls.attach(node);
    this.#leaderWork.attach(node);
    if (network === null) return;
    this.#pauses.attach({ node, network });
    this.#digests.attach({ node, network, identity: membership?.memberIdentity?.identity ?? '' });
  }

  #onEvent(event: NodeEvent): void {
    this.#metrics.leaderChanges.see(event);
    if (event.type === 'started') this.#replay.expect(this.#member.storedDigest, event.snapshot);
    if (event.type === 'failed') this.#fail(event.error);
    // These two events share their lists with Raft.
    else
      this.#events.emit(
        event.type === 'configuration' || event.type === 'progress' ? copyOfResult(event) : event,
      );
  }

  #warn(code: string, message: string): void {
    this.#events.emit({ type: 'warning', code, message });
  }

  /**
   * Stops a member whose release is too old. A member that was down when the level rose never receives the entry that
   * raised it, because the other members close its connections.
   */
  #onTooOld(): void {
    if (this.#stopped !== null) return;
    const why = `the cluster's level is above ${this.#machine.newestLevel}, the level of this state machine, so the other members refuse this member. A level never goes back: start this member with the release that they run`;
    this.#clock.defer(() => this.#fail(new ReplicaError('release_too_old', why)));
  }

  #fail(error: Error): void {
    if (this.#failure !== null) return;
    this.#failure = error;
    // While the replica is still opening, `open` closes it and throws the error.
    if (!this.#isOpen) return;
    this.#leaderWork.close();
    this.#calls.close(error);
    this.#stopped ??= this.#close();
    this.#events.emit({ type: 'failed', error });
    this.#settings.onFailure?.(error);
  }

  #onRemoved(): void {
    const message = `was removed from its cluster, and stops. To add it again, ${REPLICA_REMEDIES.addAgain}`;
    this.#warn('removed', message);
    void this.stop();
    this.#settings.onRemoved?.();
  }

  #warnOfWait(): void {
    const message = this.#member.membership?.waitsFor ?? null;
    if (message !== null) this.#warn('still_waiting', message);
  }

  async #change(change: Change): Promise<unknown> {
    const { membership } = this.#member;
    if (membership === null)
      throw new ReplicaError('invalid_argument', 'this storage or transport does not support members');
    return await membership.change(change);
  }

  async #stop(): Promise<void> {
    this.#cancelFirstCall();
    this.#leaderWork.close();
    // If the node has no cluster yet, its calls have not begun, so the drain does not wait for them.
    await this.#calls.drain(this.node === null ? 0 : DRAIN_MS);
    await this.#member.handOver();
    await this.#close();
  }

  async #close(): Promise<void> {
    this.#cancelFirstCall();
    this.#cancelWarning();
    this.#calls.close(this.#failure ?? undefined);
    await this.#member.stopTasks();
    this.#digests.stop();
    this.#pauses.stop();
    await within(this.#clock, CLOSE_MS, this.#member.close());
    this.#replay.close();
    this.#machine.release();
    this.#settleClosed();
  }
}

/**
 * Starts a replica without validating the settings. The simulator uses it to supply its own implementations of the
 * ports.
 */
export async function openReplica<Machine extends AnyStateMachine>(
  settings: ReplicaSettings<Machine>,
): Promise<LocalReplica<Machine>> {
  const replica = new LocalReplica(settings);
  await replica.openAndReplay();
  return replica;
}
