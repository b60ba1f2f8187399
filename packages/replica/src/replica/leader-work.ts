import type { Cancel, Clock } from '@seaworthy/core';

import { ReplicaError } from '../errors.ts';
import { describe } from '../machine/check-machine.ts';
import type { AnyStateMachine } from '../machine/types.ts';
import type { Calls } from '../proposals/calls.ts';
import { checkCallOptions } from '../proposals/check-options.ts';
import { RETRY_MS, type CallNode } from '../proposals/types.ts';
import { inCallerContext } from '../util/in-caller-context.ts';
import type { Leadership } from './types.ts';

/** One call of `whileLeader`. */
interface Task<Machine extends AnyStateMachine> {
  readonly work: (leadership: Leadership<Machine>) => unknown;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  /** Set from the start of the work to the end of its term. */
  running: AbortController | null;
}

/**
 * Runs a program's work in each term in which this member leads. The contract is documented at `Replica.whileLeader`.
 */
export class LeaderWork<Machine extends AnyStateMachine> {
  readonly #calls: Calls<Machine>;
  readonly #clock: Clock;
  readonly #tasks = new Set<Task<Machine>>();
  #node: CallNode | null = null;
  /** The term in which this member leads. */
  #term: number | null = null;
  #cancelRetry: Cancel = () => undefined;
  #isClosed = false;

  constructor(calls: Calls<Machine>, clock: Clock) {
    this.#calls = calls;
    this.#clock = clock;
  }

  /** Call once, when the node runs. */
  attach(node: CallNode): void {
    this.#node = node;
    node.subscribe((event) => {
      if (event.type === 'role') this.#onRole(event);
      else if (event.type === 'stopped') this.close();
    });
    this.#onRole(node.status());
  }

  add(work: Task<Machine>['work']): Promise<void> {
    return new Promise((resolve, reject) => {
      if (typeof work !== 'function')
        throw new ReplicaError(
          'invalid_argument',
          `whileLeader() takes a function, as in whileLeader(async ({ signal, propose }) => …); got ${describe(work)}`,
        );
      if (this.#isClosed) return resolve();
      this.#tasks.add({ work: inCallerContext(work), resolve, reject, running: null });
      this.#catchUp();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#endTerm(new ReplicaError('stopped', 'this replica has stopped'));
    for (const task of this.#tasks) task.resolve();
    this.#tasks.clear();
  }

  #onRole({ role, term }: { readonly role: string; readonly term: number }): void {
    if (this.#isClosed) return;
    if (this.#term !== null)
      this.#endTerm(new ReplicaError('aborted', `this member no longer leads in term ${this.#term}`));
    if (role !== 'leader') return;
    this.#term = term;
    this.#catchUp();
  }

  #endTerm(reason: ReplicaError): void {
    this.#term = null;
    this.#cancelRetry();
    for (const task of this.#tasks) {
      task.running?.abort(reason);
      task.running = null;
    }
  }

  /**
   * Catches up by means of a read. A leader answers a read only once it has applied an entry of its own term, and thus
   * all earlier entries (thesis §6.4).
   */
  #catchUp(): void {
    const term = this.#term;
    if (term === null || this.#tasks.size === 0) return;
    this.#node?.read(({ ok }) => {
      if (this.#term !== term) return;
      this.#cancelRetry();
      // The work must not run within the node's step.
      if (ok) this.#clock.defer(() => this.#startAll(term));
      else this.#cancelRetry = this.#clock.schedule(RETRY_MS, () => this.#catchUp());
    });
  }

  #startAll(term: number): void {
    for (const task of [...this.#tasks])
      if (this.#term === term && task.running === null) void this.#run(task, term);
  }

  async #run(task: Task<Machine>, term: number): Promise<void> {
    const controller = (task.running = new AbortController());
    const { signal } = controller;
    try {
      await task.work({ term, signal, propose: this.#proposeUntil(signal) });
    } catch (error) {
      // An error after the signal has fired is expected, because the signal makes the work's pending calls fail.
      if (signal.aborted) return;
      this.#tasks.delete(task);
      controller.abort(error);
      task.reject(error);
    }
  }

  /**
   * The signal ends the retries. The node accepts an attempt a moment after it receives it, and would forward the
   * attempt if it had become a follower by then. So the signal is checked again at that point.
   */
  #proposeUntil(signal: AbortSignal): Leadership<Machine>['propose'] {
    const fence = (): void => signal.throwIfAborted();
    return async (command, options) => {
      const checked = checkCallOptions("a leader's propose", options, ['level']);
      try {
        return await this.#calls.propose(command, { ...checked, signal, timeoutMs: Infinity }, fence);
      } catch (error) {
        if (!(error instanceof ReplicaError) || error.retry === undefined) throw error;
        // A retry through `Replica.propose` would carry the command into a later term.
        throw new ReplicaError(
          'outcome_unknown',
          'the command may have run, or may still run, but not after the work of a later term has started. That work can tell from the state whether the command ran',
          { cause: error.cause },
        );
      }
    };
  }
}
