import { RaftError } from '../errors.ts';
import { warnProcess } from '../system/warnings.ts';
import type { NodeEvent } from './types.ts';
import { asError, kindOf } from './values.ts';

/**
 * Calls the application's listeners and callbacks, and keeps their exceptions from interrupting the node's own work.
 */
export class Listeners {
  readonly #listeners = new Set<(event: NodeEvent) => void>();
  readonly #fail: ((error: unknown) => void) | null;
  #hasReportedListener = false;

  /**
   * `fail` receives the errors that listeners and callbacks throw. If `fail` is null, they are reported as warnings.
   */
  constructor(fail: ((error: unknown) => void) | null) {
    this.#fail = fail;
  }

  get isEmpty(): boolean {
    return this.#listeners.size === 0;
  }

  add(listener: (event: NodeEvent) => void): () => void {
    expectFunction('a listener', listener);
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  emit(event: NodeEvent): void {
    if (this.isEmpty) warnOfUnheard(event);
    for (const listener of this.#listeners) {
      try {
        listener(event);
      } catch (error) {
        // The node has already ended. The error is rethrown, because a program may throw here in order to exit with the
        // node.
        if (event.type === 'failed' || event.type === 'stopped') throw error;
        this.#listenerThrew(event, error);
      }
    }
  }

  guard<Outcome>(callback: (outcome: Outcome) => void): (outcome: Outcome) => void {
    expectFunction('a callback', callback);
    return (outcome) => {
      try {
        callback(outcome);
      } catch (thrown) {
        if (this.#fail !== null) return this.#fail(thrown);
        const error = asError(thrown);
        const message = `a callback of propose() or read() threw: ${error.message}`;
        this.emit({ type: 'warning', code: 'callback_threw', message, error });
      }
    };
  }

  /**
   * Reports a listener's error as a process warning. An event is not used, because the listener might throw on it
   * again. The warning is given only once, because the listener might throw on every event.
   */
  #listenerThrew({ type }: NodeEvent, thrown: unknown): void {
    if (this.#fail !== null) return this.#fail(thrown);
    if (this.#hasReportedListener) return;
    this.#hasReportedListener = true;
    const { stack, message } = asError(thrown);
    warnProcess(`a listener of a Raft node threw at the event "${type}": ${stack ?? message}`);
  }
}

/** Throws immediately, because an invalid callback would otherwise fail later, inside the node. */
function expectFunction(what: string, value: unknown): void {
  if (typeof value !== 'function')
    throw new RaftError('invalid_argument', `expected a function as ${what}, got ${kindOf(value)}`);
}

function warnOfUnheard(event: NodeEvent): void {
  if (event.type === 'warning') warnProcess(event.message);
  else if (event.type === 'failed') warnProcess(`a Raft node failed and has stopped: ${event.error.message}`);
  else if (event.type === 'snapshot-postponed')
    warnProcess(`no snapshot was taken, and the log is kept: ${event.error.message}`);
}
