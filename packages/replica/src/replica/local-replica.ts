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
import { messageOf, ReplicaError } from '../errors.ts';
import { NEWEST_FORMAT } from '../machine/format.ts';
import { ReplicatedMachine, type Outcome } from '../machine/replicated-machine.ts';
import { StateHold } from '../machine/state-hold.ts';
import type { AnyStateMachine, CommandOf, ResultOf } from '../machine/types.ts';
import { Member, type MemberProgram } from '../node/member.ts';
import { commonLevel } from '../membership/common-level.ts';
import type { MemberList } from '../membership/member-list.ts';
import type { Change } from '../membership/peer-requests.ts';
import { releaseTooOld } from '../membership/refusals.ts';
import { TimedLogStore } from '../metrics/timed-log-store.ts';
import { announceSnapshots } from '../pauses/announce-snapshots.ts';
import { PauseAnnouncer } from '../pauses/pause-announcer.ts';
import { Calls } from '../proposals/calls.ts';
import { checkCallOptions } from '../proposals/check-options.ts';
import type { CallOptions, ProposeOptions } from '../proposals/types.ts';
import { readBackup } from '../recovery/read-backup.ts';
import { within } from '../util/deadline.ts';
import { REPLICA_REMEDIES } from '../util/remedies.ts';
import { checkMember } from './check-options.ts';
import { EventSink } from './event-sink.ts';
import { formatOf, withFormat } from './format-hooks.ts';
import { InitialState } from './initial-state.ts';
import { LeaderWork } from './leader-work.ts';
import { PostponedReplay, untilLed, type DoubtfulReplay } from './postponed-replay.ts';
import { ReplayCheck } from './replay-check.ts';
import { ReplayGate } from './replay-gate.ts';
import { postponedReplay, UNVERIFIED_REPLAY } from './replay-messages.ts';
import { ReplicaMetrics } from './replica-metrics.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS, memberOptionsOf, type ReplicaSettings } from './settings.ts';
import { takeSnapshot } from './take-snapshot.ts';
import type { Leadership, Replica, ReplicaMember } from './types.ts';
import { interceptUncaught } from './uncaught-errors.ts';
import { isAdvancing, untilReplayed } from './until-replayed.ts';

/**
 * Time limits for the phases of a stop, in milliseconds. The limit for closing is long, so that the directory has been
 * released by the time the stop resolves.
 */
const DRAIN_MS = 2_500;
const CLOSE_MS = 30_000;
/** If a wait for the other members lasts this long, the replica warns. */
const LONG_WAIT_MS = 10_000;
/** How long a postponed replay waits for a leader, in election timeouts. */
const POSTPONED_ELECTIONS = 10;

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
  readonly #gate = new ReplayGate();
  /** Null if the program has set the option `replay`. */
  readonly #check: ReplayCheck | null;
  readonly #postponed: PostponedReplay | null;
  /**
   * The state to which the log is applied, unless that state is a stored snapshot. It is kept for as long as the replay
   * may have to be repeated.
   */
  #initial: Uint8Array | null = null;
  #isOpen = false;
  #isClosing = false;
  #failure: Error | null = null;
  #stopped: Promise<void> | null = null;
  #settleClosed: () => void = () => undefined;
  #cancelWarning: Cancel = () => undefined;

  /**
   * With `first`, the replica takes over the state machine of that earlier start. Call {@link replayLater} in that
   * case.
   */
  constructor(settings: ReplicaSettings<Machine>, first?: DoubtfulReplay<Machine>) {
    const { nodeId: id, compareEveryMs = DEFAULT_COMPARE_EVERY_MS } = settings;
    const events = new EventSink(id, settings.onEvent);
    const options = memberOptionsOf(settings, {
      onWarning: ({ code, message }) => this.#onWarning(code, message),
      onRemoved: () => this.#onRemoved(),
    });
    const { clock } = options;
    const hold = first?.hold ?? new StateHold(clock);
    const machine = first?.machine ?? new ReplicatedMachine(settings.stateMachine, hold);
    this.#settings = settings;
    this.#clock = clock;
    this.#events = events;
    this.#machine = machine;
    this.#hold = hold;
    this.#check = settings.replay === undefined ? new ReplayCheck(machine, clock) : null;
    this.#postponed = first && this.#check ? new PostponedReplay(this.#check, first) : null;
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
    machine.onDigest = (index) => void (this.#inDoubt() !== null || this.#digests.onCheckpoint(index));
    machine.onLevel = (level) => events.emit({ type: 'level', level });
    this.closed = new Promise((resolve, reject) => {
      this.#settleClosed = () => (this.#failure === null ? resolve() : reject(this.#failure));
    });
    // A program need not await `closed`, because the failure is also reported as an event.
    this.closed.catch(() => undefined);
  }

  get stateMachine(): Machine {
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
    return this.#calls.propose(command, options);
  }

  read<Value>(query: (stateMachine: Machine) => Value, options?: CallOptions): Promise<Value> {
    return this.#calls.read(query, options);
  }

  openSession(options?: CallOptions): Promise<number> {
    return this.#calls.openSession(options);
  }

  closeSession(session: number, options?: CallOptions): Promise<void> {
    return this.#calls.closeSession(session, options);
  }

  ready(options?: CallOptions): Promise<void> {
    return this.#calls.ready(options);
  }

  whileLeader(work: (leadership: Leadership<Machine>) => unknown): Promise<void> {
    return this.#leaderWork.add(work);
  }

  async takeSnapshot(): Promise<void> {
    if (this.node === null) await this.ready();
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
    return this.node?.status() ?? null;
  }

  async members(options?: CallOptions): Promise<readonly ReplicaMember[]> {
    checkCallOptions('members', options);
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
    if (this.#postponed === null) this.#machine.claim();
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
    this.#gate.open();
    await this.open();
    await this.#untilReplayed();
  }

  /**
   * Applies the entries that this member knew to be committed, before the program has received the replica. The
   * program's listener may need the replica, so the events of this replay are delivered afterwards. If the replay must
   * be repeated, the replica is closed without an event.
   */
  async replayNow(): Promise<DoubtfulReplay<Machine> | null> {
    const [check, initial] = [this.#check, this.#initial];
    this.#initial = null;
    const isBehind = this.node !== null && this.node.status().applied < this.#gate.limit;
    const thrown = isBehind ? await this.#replayHeld() : null;
    const comparison = isBehind && (thrown ?? this.#failure) === null ? await check?.compare() : undefined;
    if (comparison === 'uncovered') this.#events.emit(UNVERIFIED_REPLAY);
    if (thrown === null && comparison !== 'differs') {
      // The replay has already scheduled the release of the events. However, that task may have run too early, either
      // on a test's clock or during the comparison, so schedule it again.
      if (isBehind) this.#releaseEventsSoon();
      this.#gate.open();
      return null;
    }
    await (this.#stopped ??= this.#close());
    if (check === null) throw this.#failure as Error;
    return {
      why: thrown ?? 'it did not reproduce the state and the results that this member had',
      initial,
      machine: this.#machine,
      hold: this.#hold,
      through: check.through,
      before: check.base,
      hasThrown: thrown !== null,
      isComplete: this.#failure === null,
      results: this.#machine.ownResults,
      stored: check.stored,
    };
  }

  /** Returns a promise while the state is in doubt, and null once the state may be stored and compared. */
  #inDoubt(): Promise<void> | null {
    return this.#postponed?.finished ?? this.#gate.opened;
  }

  /**
   * Replays the log while holding back events. Returns the message of an error that the state machine threw, or null.
   */
  async #replayHeld(): Promise<string | null> {
    let why: string | null = null;
    this.#events.hold();
    const stopIntercepting = this.#check && interceptUncaught((message) => (why ??= message));
    if (await isAdvancing(this.#clock)) await this.#untilReplayed();
    // Once this has settled, the process has reported any unhandled rejections.
    const settled = new Promise<void>((resolve) => systemClock.defer(resolve));
    // The events are released in the task directly after the task in which the program gets the replica, so the node
    // answers no call before they are delivered.
    this.#releaseEventsSoon();
    await settled;
    stopIntercepting?.();
    const error = this.#failure;
    if (error === null) return why;
    const isOfMachine =
      error instanceof ReplicaError && ['apply_failed', 'invalid_state_machine'].includes(error.code);
    return isOfMachine ? messageOf(error.cause ?? error) : null;
  }

  async #untilReplayed(): Promise<void> {
    if (this.node !== null)
      await untilReplayed(this.node, this.#clock, () => this.#stopped !== null, this.#gate.limit);
  }

  #releaseEventsSoon(): void {
    this.#clock.defer(() => {
      if (this.#gate.opened === null) this.#events.release();
    });
  }

  /**
   * Applies the log once the program has had time to set itself up. `why` says what was wrong with the first replay, if
   * there was one.
   */
  replayLater(why?: string): this {
    const { electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS } = this.#settings;
    const hasEnded = (): boolean => this.#isClosing;
    const replay = async (): Promise<void> => {
      if (this.node !== null)
        await untilLed(this.node, this.#clock, POSTPONED_ELECTIONS * electionTimeoutMs, hasEnded);
      if (hasEnded()) return;
      if (why !== undefined) this.#events.emit(postponedReplay(why));
      await this.#postponed?.reset();
      this.#gate.open();
    };
    replay().catch((error: Error) => hasEnded() || this.#fail(error));
    return this;
  }

  #program(): MemberProgram<Outcome> {
    const [machine, gate, check] = [this.#machine, this.#gate, this.#check];
    const initial = new InitialState(machine, (message) => this.#onWarning('initial_state_unknown', message));
    const announce = announceSnapshots(this.#pauses, this.#hold, this.#clock);
    return {
      stateMachine: this.#postponed ?? check ?? machine,
      applyGate: (entries) => {
        const admitted = gate.admit(entries);
        return admitted.length > 0 ? machine.gate(admitted) : (gate.opened as Promise<void>);
      },
      wrapSnapshot: (take) => this.#inDoubt()?.then(() => announce(take)) ?? announce(take),
      captureDigest: (stored, isLast) =>
        check !== null && (this.#inDoubt() !== null || this.#failure !== null)
          ? stored
          : check?.capture(isLast),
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
        if (this.#postponed !== null) return await this.#postponed.prepare(start.storage.snapshotStore);
        const snapshot = await initial.reset(start);
        // A member that joins in the background replays nothing.
        if (this.#isOpen || gate.opened === null || this.#settings.replay === 'after') return;
        const { committed, storedDigest } = this.#member;
        // No digest can verify the entries that the member had not applied yet, so they are applied only once the
        // program has the replica.
        gate.limit = ((check && storedDigest) ?? committed)?.index ?? 0;
        this.#initial = snapshot;
        if (gate.limit > 0) check?.beforeReplay(storedDigest);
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
    if (event.type === 'failed') this.#fail(event.error);
    // If the replay is being repeated, the program has already received the `started` event.
    else if (event.type !== 'started' || this.#postponed === null) this.#events.emit(event);
  }

  #onWarning(code: string, message: string): void {
    this.#events.emit({ type: 'warning', code, message });
    // Peers of releases up to 0.4.0 report this only in the text of their rejection.
    if (message.includes(releaseTooOld(this.node?.id ?? this.#settings.nodeId))) this.#onTooOld();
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
    this.#events.emit({ type: 'warning', code: 'removed', message });
    void this.stop();
    this.#settings.onRemoved?.();
  }

  #warnOfWait(): void {
    const message = this.#member.membership?.waitsFor ?? null;
    if (message !== null) this.#events.emit({ type: 'warning', code: 'still_waiting', message });
  }

  async #change(change: Change): Promise<unknown> {
    const { membership } = this.#member;
    if (membership === null)
      throw new ReplicaError('invalid_argument', 'this storage or transport does not support members');
    return await membership.change(change);
  }

  async #stop(): Promise<void> {
    this.#leaderWork.close();
    // If the node has no cluster yet, its calls have not begun, so the drain does not wait for them.
    await this.#calls.drain(this.node === null ? 0 : DRAIN_MS);
    await this.#member.handOver();
    await this.#close();
  }

  async #close(): Promise<void> {
    this.#isClosing = true;
    this.#cancelWarning();
    this.#calls.close(this.#failure ?? undefined);
    await this.#member.stopTasks();
    this.#digests.stop();
    this.#pauses.stop();
    await within(this.#clock, CLOSE_MS, this.#member.close());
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
  const replica = new LocalReplica({ ...settings, replay: 'before' });
  await replica.openAndReplay();
  return replica;
}
