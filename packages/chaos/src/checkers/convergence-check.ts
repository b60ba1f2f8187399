import type { CompletedOperation } from '../history/completed-operation.ts';
import type { CheckerViolation } from './checker.ts';
import { KeyStates } from './key-states.ts';
import { OperationCheck } from './operation-check.ts';

/**
 * A check that nothing acknowledged is lost in the end. A replica may lag, so a final read that lacks something
 * proves a loss only if it began `convergenceMs` after the first final read; until then its key stays unsettled.
 */
export abstract class ConvergenceCheck<State> extends OperationCheck {
  protected readonly states: KeyStates<State>;
  readonly #convergenceNs: number;
  readonly #settled = new Set<string>();
  #deadline: number | undefined;

  constructor(create: () => State, convergenceMs: number, ...counts: readonly string[]) {
    super('acknowledged', 'lost', ...counts);
    this.states = new KeyStates(create);
    this.#convergenceNs = convergenceMs * 1e6;
  }

  /** Takes an operation whose invocation was not observed. That suffices for {@link isSettled}. */
  replay(operation: CompletedOperation): void {
    this.invoked?.(operation);
    this.completed(operation);
  }

  keys(): string[] {
    return this.states.keys();
  }

  /** Whether the key needs no further final read. */
  isSettled(key: string): boolean {
    return this.#settled.has(key);
  }

  /** Judges a final read by what it lacks. `count`: how many writes that is, if not one for each violation. */
  protected settle(
    read: CompletedOperation,
    losses: readonly CheckerViolation[],
    count = losses.length,
  ): void {
    this.#deadline ??= read.time + this.#convergenceNs;
    const isEarly = this.#convergenceNs > 0 && read.time < this.#deadline;
    if (this.#settled.has(read.key) || (losses.length > 0 && isEarly)) return;
    this.#settled.add(read.key);
    for (const loss of losses) this.findings.violation('lost', loss);
    this.findings.count('lost', count - losses.length);
  }

  protected doubt(): string | undefined {
    const unread = this.keys().filter((key) => !this.#settled.has(key));
    if (unread.length > 0)
      return `${unread.length} of the keys, such as ${unread[0]}, had no conclusive final read`;
    return this.findings.count('acknowledged', 0) === 0 ? 'no write was acknowledged' : undefined;
  }
}
