import { runInThisContext } from 'node:vm';

import { SeededRandom } from '@seaworthy/core/testing';
import type { AnyStateMachine, ProposeOptions, ReplicaError } from '@seaworthy/replica';

import { messageOf } from '../../../errors.ts';
import type { Scheduler } from '../../engine/world/scheduler.ts';
import { showValue } from '../../../util/show-value.ts';
import { userLine, whereThrown } from '../guards/user-line.ts';
import type { MachineWorld } from '../machine-world.ts';
import { show, toTree } from '../checks/value-tree.ts';
import type { Settings } from '../options.ts';
import type { SimulatedClient } from '../types.ts';
import { codeOf } from './member-calls.ts';
import type { Observations } from './observations.ts';
import { ReplicaHandle } from './replica-handle.ts';

export interface ClientOptions {
  readonly id: number;
  readonly world: MachineWorld;
  readonly settings: Settings;
  readonly shared: unknown;
  readonly seen: Observations;
}

/**
 * The errors that a correct service can get because of faults. Any other error from a replica is the caller's mistake.
 */
const EXPECTED: ReadonlySet<string | undefined> = new Set([
  'outcome_unknown',
  'timeout',
  'aborted',
  'busy',
  'stopped',
  'level_not_reached',
  'snapshot_failed',
]);
/**
 * After this many calls in one round, answers are slowed to the pace of rounds. That is needed because a workload may
 * run its own loop instead of returning.
 */
const QUICK_CALLS = 6;
/** This many uses of the simulation without virtual time passing count as an endless loop. */
const MAX_TOUCHES = 100_000;
/** How long, in real time, the first round may block the thread before its first `await`. */
const MAX_BLOCKED_MS = 10_000;
const CALLED = Symbol.for('seaworthy.simulate.round');

const NEVER_YIELDS =
  'The workload loops without waiting, so virtual time cannot pass. Await sleep() or a call of a replica in every loop.';
export const REAL_WAIT =
  'The workload waits for something outside the simulation, such as a file, a socket, import(), a real timer or a promise that nothing resolves, so the run could not be replayed. Await only replicas and sleep(), and load what it needs beforehand.';

/** Calls the workload round after round, and provides the workload's interface to the simulation. */
export class Client {
  readonly #options: ClientOptions;
  readonly #handles: readonly ReplicaHandle[];
  /** The workload has its own random source, so that it draws the same numbers when shrinking removes a fault. */
  readonly #random: SeededRandom;
  readonly #chance: SeededRandom;
  /**
   * The operations started by `record` that are still open, each with whether one of its proposals may have been
   * executed.
   */
  readonly #records = new Set<{ mayHaveRun: boolean }>();
  /** The commands of this round whose outcome is unknown, with their ids. */
  readonly #inDoubt = new Map<string, string>();
  #state: 'running' | 'ending' | 'closed' = 'running';
  #round = 0;
  #calls = 0;
  #lastAnswerMs = 0;
  #touches = { atMs: 0, count: 0 };
  /** Whether a round is under way. */
  isBusy = false;
  /** The number of calls and sleeps that the client is waiting for. */
  waits = 0;
  /** When the client's longest sleep ends. */
  wakesAtMs = 0;

  constructor(options: ClientOptions) {
    const { id, world } = options;
    this.#options = options;
    const seeds = new SeededRandom((world.plan.seed + id * 0x9e3779b1) >>> 0);
    this.#random = new SeededRandom(seeds.uint32());
    this.#chance = new SeededRandom(seeds.uint32());
    this.#handles = world.nodes.map((node) => new ReplicaHandle(node, this));
  }

  get scheduler(): Scheduler {
    return this.#options.world.scheduler;
  }

  get hasFaults(): boolean {
    return this.#state === 'running';
  }

  /** Schedules the next round. */
  start(): void {
    this.#options.world.scheduler.schedule(this.#pauseMs(), () => void this.#playRound());
  }

  /** Begins no further round. */
  stop(): void {
    this.#state = 'ending';
  }

  close(): void {
    this.#state = 'closed';
  }

  /**
   * Detects a workload that runs outside the simulation's steps, or that never gives control back to the simulation.
   */
  touch(): void {
    const { world } = this.#options;
    const { nowMs } = world.scheduler;
    if (this.#state !== 'closed' && !world.guards.isInstalled) world.fail('workload', REAL_WAIT);
    if (this.#touches.atMs !== nowMs) this.#touches = { atMs: nowMs, count: 0 };
    if (++this.#touches.count <= MAX_TOUCHES) return;
    world.fail('workload', NEVER_YIELDS.replace(',', `${userLine()},`));
    throw new Error(NEVER_YIELDS);
  }

  losesAnswer(): boolean {
    return this.#chance.chance(this.#options.world.plan.answerLoss);
  }

  seeSession(id: number): void {
    this.#options.world.seeSession(id);
  }

  countRead(): void {
    this.#options.seen.reads++;
  }

  notePeek(host: string): void {
    const { id, seen, world } = this.#options;
    const text = `client ${id}  ${host}.stateMachine`;
    if (seen.calls.at(-1)?.text !== text) seen.calls.push({ atMs: world.scheduler.nowMs, text });
    if (!seen.hints.has('peek'))
      seen.hints.set(
        'peek',
        `The workload reads replica.stateMachine${userLine()}, which may be out of date. Use read() if you need the current state.`,
      );
  }

  /** Makes a call, and delivers its answer a moment later, after all earlier answers. */
  wait<Value>(text: string, call: () => Promise<Value>): Promise<Value> {
    const { id, world, seen } = this.#options;
    const { scheduler } = world;
    this.touch();
    if (this.#state === 'closed') return new Promise(() => undefined);
    const begun = `client ${id}  ${text}`;
    const note = { atMs: scheduler.nowMs, text: `${begun} has no answer yet` };
    seen.calls.push(note);
    world.note(begun);
    this.waits++;
    const delayMs =
      0.1 + (++this.#calls > QUICK_CALLS && this.hasFaults ? this.#pauseMs() : this.#chance.fraction());
    const deliver = (outcome: string, settle: () => void): void => {
      this.#lastAnswerMs = Math.max(this.#lastAnswerMs, scheduler.nowMs + delayMs);
      scheduler.schedule(this.#lastAnswerMs - scheduler.nowMs, () => {
        this.waits--;
        note.text = `${begun} ${outcome} at ${(scheduler.nowMs / 1_000).toFixed(3)} s`;
        world.note(note.text);
        settle();
      });
    };
    return handled(
      new Promise((resolve, reject) => {
        call().then(
          (value) => deliver(`gave ${show(toTree(value))}`, () => resolve(value)),
          (error: Error) => deliver(`failed with ${codeOf(error) ?? messageOf(error)}`, () => reject(error)),
        );
      }),
    );
  }

  /** Records a proposal for the model. All attempts with the same id count as one operation. */
  recordProposal(
    command: unknown,
    options: ProposeOptions | undefined,
    propose: () => Promise<unknown>,
  ): Promise<unknown> {
    const { id, seen, settings, world } = this.#options;
    const { history } = seen;
    const records = [...this.#records];
    const name = options?.session === undefined ? null : `${options.session}:${options.sequence}`;
    const text = show(toTree(command), Infinity);
    this.#noteRetry(text, name);
    // The client has more calls in flight than open operations, so this proposal may not belong to any of those
    // operations.
    if (settings.model !== undefined && records.length > 0 && this.waits >= records.length)
      seen.hints.set(
        'overlap',
        `Client ${id} proposed ${text.slice(0, 200)}${userLine()} while its record() was waiting for another call, so the model did not see that proposal. If the proposal is a separate operation, wrap it in its own record().`,
      );
    const known = name === null ? undefined : history.named.get(name);
    const operation = known !== undefined ? known : records.length > 0 ? null : history.begin(id, command);
    if (name !== null) history.named.set(name, operation);
    const answer = propose().then(
      (result) => {
        for (const record of records) record.mayHaveRun = true;
        world.exercised.operations++;
        this.#inDoubt.delete(text);
        operation?.complete(result);
        return result;
      },
      (error: ReplicaError) => {
        if (codeOf(error) === 'outcome_unknown' || codeOf(error) === 'invalid_result') {
          const retry = `${error.retry?.session}:${error.retry?.sequence}`;
          for (const record of records) record.mayHaveRun = true;
          seen.unknownOutcomes++;
          history.named.set(retry, operation);
          this.#inDoubt.set(text, retry);
        } else if (name === null) operation?.drop();
        throw error;
      },
    );
    return handled(answer);
  }

  #noteRetry(command: string, name: string | null): void {
    const { id, seen } = this.#options;
    const earlier = this.#inDoubt.get(command);
    if (earlier === undefined || earlier === name) return;
    seen.hints.set(
      'retry',
      `After an unknown outcome, client ${id} proposed ${command.slice(0, 200)} again${userLine()} without the session and sequence of the first attempt, so the command may have run twice. Retry with propose(command, error.retry), or give every attempt the same sequence in a session from openSession().`,
    );
  }

  async #record<Output>(input: unknown, call: () => Output | Promise<Output>): Promise<Output> {
    const { id, seen } = this.#options;
    this.touch();
    if (typeof call !== 'function')
      throw new TypeError(`record(input, call) takes a function that makes the call, got ${showValue(call)}`);
    const operation = seen.history.begin(id, input);
    const record = { mayHaveRun: false };
    this.#records.add(record);
    try {
      const returned = call();
      // Await only a real promise. A synchronous answer may refer to the state, which could change during an `await`.
      const output = returned instanceof Promise ? await returned : returned;
      operation.complete(output);
      return output;
    } catch (error) {
      if (!record.mayHaveRun && this.waits === 0) operation.drop();
      throw error;
    } finally {
      this.#records.delete(record);
    }
  }

  #sleep(ms: number): Promise<void> {
    const { scheduler } = this.#options.world;
    this.touch();
    if (!Number.isFinite(ms) || ms < 0)
      throw new TypeError(`sleep() takes milliseconds, got ${showValue(ms)}`);
    this.waits++;
    this.wakesAtMs = Math.max(this.wakesAtMs, scheduler.nowMs + ms);
    // Sleep for at least a millisecond, as Node's timers do, so that a loop around sleep(0) still lets time pass.
    return new Promise((resolve) =>
      scheduler.schedule(Math.max(1, ms), () => {
        this.waits--;
        resolve();
      }),
    );
  }

  #pickReplica(): ReplicaHandle {
    this.touch();
    const { nodes } = this.#options.world;
    const running = this.#handles.filter((_, position) => (nodes[position]?.process?.node ?? null) !== null);
    return this.#chance.pick(running.length > 0 ? running : this.#handles);
  }

  #pauseMs(): number {
    const { clients, operationsPerSecond } = this.#options.world.plan;
    return this.#chance.fraction() * ((2_000 * clients) / operationsPerSecond);
  }

  async #playRound(): Promise<void> {
    const { id, world, seen } = this.#options;
    if (this.#state !== 'running' || this.#round >= world.plan.rounds) return;
    if (world.scheduler.nowMs < world.restsUntilMs) return this.start();
    seen.rounds = Math.max(seen.rounds, ++this.#round);
    this.#calls = 0;
    this.#inDoubt.clear();
    this.isBusy = true;
    try {
      await this.#callWorkload();
    } catch (error) {
      if (isExpected(error)) seen.lastError = messageOf(error);
      else if ((error as NodeJS.ErrnoException | null)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT')
        world.fail('workload', NEVER_YIELDS);
      else
        world.fail(
          'assertion',
          `The workload of client ${id} threw${whereThrown(error)}: ${messageOf(error).trim()}.`,
          error,
        );
    }
    this.isBusy = false;
    if (world.violation !== null) return;
    this.touch();
    this.start();
  }

  #callWorkload(): unknown {
    const { id, settings, shared } = this.#options;
    const client: SimulatedClient<AnyStateMachine, unknown> = {
      id,
      round: this.#round,
      shared,
      random: this.#random,
      replicas: this.#handles,
      replica: () => this.#pickReplica(),
      sleep: (ms) => this.#sleep(ms),
      isRunning: () => {
        this.touch();
        return this.hasFaults;
      },
      record: (input, call) => handled(this.#record(input, call)),
    };
    if (this.#round > 1) return settings.workload(client);
    // Node.js can enforce a time limit only on a script, so the first round runs inside one. The limit costs an extra
    // thread, so later rounds run without it.
    Reflect.set(globalThis, CALLED, () => settings.workload(client));
    try {
      return runInThisContext(`globalThis[Symbol.for('${CALLED.description}')]()`, {
        timeout: MAX_BLOCKED_MS,
        displayErrors: false,
        filename: 'node:simulate',
      });
    } finally {
      Reflect.deleteProperty(globalThis, CALLED);
    }
  }
}

/** Whether faults can explain the error. Service code may have wrapped the original error in its own error. */
function isExpected(thrown: unknown, depth = 0): boolean {
  if (!(thrown instanceof Error) || depth > 8) return false;
  if (codeOf(thrown) !== undefined) return EXPECTED.has(codeOf(thrown));
  if (thrown instanceof AggregateError) return thrown.errors.every((error) => isExpected(error, depth + 1));
  return isExpected(thrown.cause, depth + 1);
}

/**
 * Marks a promise as handled. If the workload does not await a call and a fault rejects it, that must not end the
 * test's process.
 */
function handled<Value>(promise: Promise<Value>): Promise<Value> {
  promise.catch(() => undefined);
  return promise;
}
