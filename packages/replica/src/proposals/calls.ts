import type { Cancel, Clock, NodeEvent } from '@seaworthy/core';

import { messageOf, ReplicaError } from '../errors.ts';
import { LevelMonitor } from '../level/level-monitor.ts';
import { describe, ignoreRejection, isPromise } from '../machine/check-machine.ts';
import { encodeEntry } from '../machine/entries.ts';
import { NEWEST_FORMAT } from '../machine/format.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { AnyStateMachine, CommandOf, ResultOf } from '../machine/types.ts';
import { inCallerContext } from '../util/in-caller-context.ts';
import { checkCallOptions, checkProposeOptions, checkSession } from './check-options.ts';
import { LevelGate } from './level-gate.ts';
import { PendingCalls, type Call } from './pending-calls.ts';
import { ProposalRetrier } from './proposal-retrier.ts';
import { copyOfResult } from './read-result.ts';
import { RETRY_MS, type CallNode, type CallOptions, type ProposeOptions } from './types.ts';

export interface CallsOptions<Machine extends AnyStateMachine> {
  /** This member's name. */
  readonly id: string;
  readonly machine: ReplicatedMachine<Machine>;
  readonly clock: Clock;
  /** The level that all members know. */
  readonly memberLevel: () => number;
  /** The newest format that all members know. A member that has not reported its format counts as `unreported`. */
  readonly memberFormat: (unreported: number) => number;
  /**
   * Describes what a member without a cluster is waiting for, as a phrase that begins with a verb. Returns null if that
   * is unknown.
   */
  readonly waitsFor?: () => string | null;
}

/** One attempt at a call that is safe to repeat. It either settles the call, or calls `again` to be retried. */
type Attempt = (node: CallNode, call: Call, again: () => void) => void;

/**
 * Implements the calls of a `Replica`, whose interface documents them. Calls may be made before the node exists, and
 * then wait for it.
 */
export class Calls<Machine extends AnyStateMachine> {
  readonly #machine: ReplicatedMachine<Machine>;
  readonly #clock: Clock;
  readonly #pending: PendingCalls;
  readonly #retrier: ProposalRetrier;
  readonly #memberFormat: CallsOptions<Machine>['memberFormat'];
  /** The monitors that raise the library's format and the state machine's level. */
  readonly #monitors: readonly LevelMonitor[];
  /** Calls that wait for the node, or for their next try. */
  readonly #delayed = new Map<Call, Attempt>();
  #cancelDelay: Cancel | null = null;
  #node: CallNode | null = null;
  #gate: LevelGate | null = null;
  #isClosed = false;

  constructor({ id, machine, clock, memberLevel, memberFormat, waitsFor }: CallsOptions<Machine>) {
    this.#machine = machine;
    this.#clock = clock;
    this.#pending = new PendingCalls(clock, () => this.#whyWaiting(waitsFor?.() ?? null));
    this.#retrier = new ProposalRetrier({ id, machine, clock, isFormatDue: () => this.#isFormatDue() });
    this.#memberFormat = memberFormat;
    const formats = new LevelMonitor({
      clock,
      newestLevel: NEWEST_FORMAT,
      level: () => machine.format,
      memberLevel: () => memberFormat(1),
      levelEntry: (format) => encodeEntry(machine.kind, { type: 'format', format }),
    });
    const levels = new LevelMonitor({
      clock,
      newestLevel: machine.newestLevel,
      level: () => machine.level,
      memberLevel,
      levelEntry: (level) => encodeEntry(machine.kind, { type: 'level', level }),
    });
    this.#monitors = [formats, levels];
  }

  /** Call once, when the node runs. */
  attach(node: CallNode): void {
    if (this.#isClosed) return;
    this.#node = node;
    node.subscribe((event) => this.#onEvent(node, event));
    this.#gate = new LevelGate(node, this.#clock);
    this.#lead(node.status().role === 'leader' ? node : null);
    this.#retrier.attach(node);
    this.#tryDelayed();
  }

  /** `fence` runs right before the node accepts each attempt, and can keep the attempt out of the log by throwing. */
  propose(
    command: CommandOf<Machine>,
    given?: ProposeOptions,
    fence?: () => void,
  ): Promise<ResultOf<Machine>> {
    // An async function would keep a second promise and all its variables alive for as long as the call waits.
    try {
      const proposed = checkProposeOptions(given, this.#machine.newestLevel);
      const payload = this.#machine.encodeCommand(command);
      return this.#pending.add(proposed.options, payload.length, (call) =>
        this.#retrier.add(call, payload, proposed, fence),
      );
    } catch (error) {
      // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- passes on what was thrown
      return Promise.reject(error);
    }
  }

  async read<Value>(query: (stateMachine: Machine) => Value, options?: CallOptions): Promise<Value> {
    if (typeof query !== 'function')
      throw new ReplicaError(
        'invalid_argument',
        `read() takes a function of the state machine, as in read((machine) => machine.value); got ${describe(query)}`,
      );
    const bound = inCallerContext(query);
    return await this.#repeat(checkCallOptions('read', options), (node, call, again) =>
      node.read(({ ok }) => {
        if (!ok || this.#machine.isRestoring) again();
        else if (!call.isDone) this.#query(call, bound);
      }),
    );
  }

  async openSession(options?: CallOptions): Promise<number> {
    return await this.#repeat(checkCallOptions('openSession', options), (node, call, again) =>
      // Read first, so that a state machine of the wrong kind (JSON or binary) fails on the existing log before it adds
      // an entry.
      node.read(({ ok }) => {
        if (!ok || this.#isFormatDue()) return again();
        node.propose(this.#machine.openSessionEntry(false, this.#clock.wallNow()), (outcome) =>
          outcome.ok && typeof outcome.result === 'number' ? call.resolve(outcome.result) : again(),
        );
      }),
    );
  }

  async closeSession(session: number, options?: CallOptions): Promise<void> {
    checkSession(session);
    const entry = encodeEntry(this.#machine.kind, { type: 'close-session', session });
    const calledAt = this.#clock.monotonicNow();
    await this.#repeat(checkCallOptions('closeSession', options), (node, call, again) => {
      if (this.#machine.format > 1) node.propose(entry, ({ ok }) => (ok ? call.resolve(undefined) : again()));
      else if (this.#gate?.isCurrent(calledAt) === true) call.reject(cannotClose());
      else again();
    });
  }

  /** Resolves once a read succeeds: there is a leader, and this member has caught up with it. */
  async ready(options?: CallOptions): Promise<void> {
    await this.#repeat(checkCallOptions('ready', options), (node, call, again) =>
      node.read(({ ok }) => (ok ? call.resolve(undefined) : again())),
    );
  }

  /** Lets the other members confirm the time of their commands while this member applies nothing. */
  offerClock(): void {
    this.#retrier.offerClock();
  }

  /** Refuses new calls, and resolves once those in flight have ended, or after `limitMs`. */
  drain(limitMs: number): Promise<void> {
    return this.#pending.drain(new ReplicaError('stopped', 'this replica is stopping'), limitMs);
  }

  /**
   * Ends all calls. A call whose command may still run fails with `outcome_unknown`. `cause` is the failure that ends
   * the replica, if any.
   */
  close(cause?: unknown): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#node = null;
    this.#cancelDelay?.();
    this.#lead(null);
    this.#retrier.close();
    const why = cause === undefined ? '' : `: ${messageOf(cause)}`;
    this.#pending.close(new ReplicaError('stopped', `this replica has stopped${why}`, { cause }));
  }

  #onEvent(node: CallNode, event: NodeEvent): void {
    if (this.#isClosed) return;
    if (event.type === 'failed') this.close(event.error);
    else if (event.type === 'stopped') this.close();
    else if (event.type === 'role') this.#lead(event.role === 'leader' ? node : null);
  }

  /**
   * Whether the leader is about to raise the format from 1. New sessions wait for that, because in format 1 every
   * cluster issues the same session ids.
   */
  #isFormatDue(): boolean {
    if (this.#machine.format > 1 || this.#memberFormat(NEWEST_FORMAT) === 1) return false;
    return this.#gate?.isCurrent(-Infinity) !== true;
  }

  /** Starts the leader's monitors on `node`, or stops them if `node` is null. */
  #lead(node: CallNode | null): void {
    for (const monitor of this.#monitors) {
      if (node === null) monitor.stop();
      else monitor.start(node);
    }
  }

  /** Runs within the node's step, so an error in the query must not escape. */
  #query(call: Call, query: (stateMachine: Machine) => unknown): void {
    try {
      const value = query(this.#machine.user);
      if (!isPromise(value)) return call.resolve(copyOfResult(value));
      ignoreRejection(value);
      throw new ReplicaError(
        'invalid_argument',
        'the query of read() returned a promise, but must be synchronous: the state may change while it waits. Return the data, and await afterwards',
      );
    } catch (error) {
      call.reject(error);
    }
  }

  #repeat<Value>(options: CallOptions, attempt: Attempt): Promise<Value> {
    return this.#pending.add(options, 0, (call) => {
      call.onInterrupt = (error) => {
        this.#delayed.delete(call);
        return error;
      };
      this.#try(call, attempt);
    });
  }

  #try(call: Call, attempt: Attempt): void {
    if (this.#node === null) return void this.#delayed.set(call, attempt);
    attempt(this.#node, call, () => {
      if (call.isDone) return;
      this.#delayed.set(call, attempt);
      this.#cancelDelay ??= this.#clock.schedule(RETRY_MS, () => this.#tryDelayed());
    });
  }

  #tryDelayed(): void {
    const delayed = [...this.#delayed];
    this.#cancelDelay = null;
    this.#delayed.clear();
    for (const [call, attempt] of delayed) this.#try(call, attempt);
  }

  #whyWaiting(waitsFor: string | null): string {
    if (this.#node === null && waitsFor !== null)
      return `this member does not belong to a cluster yet, and ${waitsFor}`;
    if (this.#node === null) return 'this member does not belong to a cluster yet; are the others running?';
    const { leader, voters } = this.#node.status();
    if (leader !== null && this.#retrier.isThrottled)
      return 'the sessions have no room for more answers; clients free memory with `acknowledged` and closeSession()';
    return leader === null
      ? `no leader is known; a majority of ${voters.join(', ')} must be running and connected`
      : `the leader is ${leader}`;
  }
}

function cannotClose(): ReplicaError {
  return new ReplicaError(
    'level_not_reached',
    'a member runs a release of @seaworthy/replica that cannot close sessions; upgrade or remove it. The session stays until it expires',
  );
}
