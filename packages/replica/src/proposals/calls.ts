import type { Cancel, Clock, NodeEvent } from '@seaworthy/core';

import { messageOf, ReplicaError } from '../errors.ts';
import { LevelMonitor } from '../level/level-monitor.ts';
import { describe, ignoreRejection, isPromise } from '../machine/check-machine.ts';
import { encodeEntry } from '../machine/entries.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { AnyStateMachine, CommandOf, ResultOf } from '../machine/types.ts';
import { checkCallOptions, checkProposeOptions } from './check-options.ts';
import { PendingCalls, type Call } from './pending-calls.ts';
import { Proposer } from './proposer.ts';
import { RETRY_MS, type CallNode, type CallOptions, type ProposeOptions } from './types.ts';

export interface CallsOptions<Machine extends AnyStateMachine> {
  /** This member's name. */
  readonly id: string;
  readonly machine: ReplicatedMachine<Machine>;
  readonly clock: Clock;
  /** The level that all members know. */
  readonly memberLevel: () => number;
  /** What a member without a cluster waits for, beginning with a verb; null if that is unknown. */
  readonly waitsFor?: () => string | null;
}

/** One try of a call that may be repeated freely. It settles the call, or calls `again`. */
type Attempt = (node: CallNode, call: Call, again: () => void) => void;

/** The calls of a `Replica`, which has their contract. They may be made before there is a node, and wait for it. */
export class Calls<Machine extends AnyStateMachine> {
  readonly #machine: ReplicatedMachine<Machine>;
  readonly #clock: Clock;
  readonly #pending: PendingCalls;
  readonly #proposer: Proposer;
  readonly #levels: LevelMonitor;
  /** Calls that wait for the node, or for their next try. */
  readonly #delayed = new Map<Call, Attempt>();
  #cancelDelay: Cancel | null = null;
  #node: CallNode | null = null;
  #isClosed = false;

  constructor({ id, machine, clock, memberLevel, waitsFor }: CallsOptions<Machine>) {
    this.#machine = machine;
    this.#clock = clock;
    this.#pending = new PendingCalls(clock, () => this.#whyWaiting(waitsFor?.() ?? null));
    this.#proposer = new Proposer({ id, machine, clock });
    this.#levels = new LevelMonitor({
      clock,
      newestLevel: machine.newestLevel,
      level: () => machine.level,
      memberLevel,
      levelEntry: (level) => encodeEntry(machine.kind, { type: 'level', level }),
    });
  }

  /** Call once, when the node runs. */
  attach(node: CallNode): void {
    if (this.#isClosed) return;
    this.#node = node;
    node.subscribe((event) => this.#onEvent(node, event));
    if (node.status().role === 'leader') this.#levels.start(node);
    this.#proposer.attach(node);
    this.#tryDelayed();
  }

  /** `fence` runs right before the node takes each try, and keeps it out of the log by throwing. */
  async propose(
    command: CommandOf<Machine>,
    given?: ProposeOptions,
    fence?: () => void,
  ): Promise<ResultOf<Machine>> {
    const { options, id, level } = checkProposeOptions(given, this.#machine.newestLevel);
    const payload = this.#machine.encodeCommand(command);
    return await this.#pending.add(options, payload.length, (call) =>
      this.#proposer.add(call, payload, id, level, fence),
    );
  }

  async read<Value>(query: (stateMachine: Machine) => Value, options?: CallOptions): Promise<Value> {
    if (typeof query !== 'function')
      throw new ReplicaError(
        'invalid_argument',
        `read() takes a function of the state machine, as in read((machine) => machine.value); got ${describe(query)}`,
      );
    return await this.#repeat(checkCallOptions('read', options), (node, call, again) =>
      node.read(({ ok }) => {
        if (!ok || this.#machine.isRestoring) again();
        else if (!call.isDone) this.#query(call, query);
      }),
    );
  }

  async openSession(options?: CallOptions): Promise<number> {
    const entry = encodeEntry(this.#machine.kind, { type: 'open-session', isInternal: false });
    return await this.#repeat(checkCallOptions('openSession', options), (node, call, again) =>
      // The read stops a state machine of the wrong kind before it adds to the log.
      node.read(({ ok }) => {
        if (ok) node.propose(entry, (outcome) => (outcome.ok ? call.resolve(outcome.index) : again()));
        else again();
      }),
    );
  }

  /** Resolves once a read succeeds: there is a leader, and this member has caught up with it. */
  async ready(options?: CallOptions): Promise<void> {
    await this.#repeat(checkCallOptions('ready', options), (node, call, again) =>
      node.read(({ ok }) => (ok ? call.resolve(undefined) : again())),
    );
  }

  /** Refuses new calls, and resolves once those in flight have ended, or after `limitMs`. */
  drain(limitMs: number): Promise<void> {
    return this.#pending.drain(new ReplicaError('stopped', 'this replica is stopping'), limitMs);
  }

  /** Ends all calls, with `outcome_unknown` where a command may still run. `cause` is the failure that ends the replica, if any. */
  close(cause?: unknown): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#node = null;
    this.#cancelDelay?.();
    this.#levels.stop();
    this.#proposer.close();
    const why = cause === undefined ? '' : `: ${messageOf(cause)}`;
    this.#pending.close(new ReplicaError('stopped', `this replica has stopped${why}`, { cause }));
  }

  #onEvent(node: CallNode, event: NodeEvent): void {
    if (this.#isClosed) return;
    if (event.type === 'failed') this.close(event.error);
    else if (event.type === 'stopped') this.close();
    else if (event.type === 'role' && event.role === 'leader') this.#levels.start(node);
    else if (event.type === 'role') this.#levels.stop();
  }

  /** Runs within the node's step, which nothing that the query does may fail. */
  #query(call: Call, query: (stateMachine: Machine) => unknown): void {
    try {
      const value = query(this.#machine.user);
      if (!isPromise(value)) return call.resolve(value);
      ignoreRejection(value);
      throw new ReplicaError(
        'invalid_argument',
        'the query of read() returned a promise, but must be synchronous: the state moves on while it waits. Return the data, and await afterwards',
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
    return leader === null
      ? `no leader is known; a majority of ${voters.join(', ')} must be running and connected`
      : `the leader is ${leader}`;
  }
}
