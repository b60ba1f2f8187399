import type { CompletedOperation } from '../history/completed-operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import { noteOf } from '../history/run-notes.ts';
import type { CheckerViolation } from './checker.ts';
import { KeyStates } from './key-states.ts';
import { OperationCheck } from './operation-check.ts';

/**
 * A check that nothing acknowledged or observed is lost in the end. A replica may lag, so a final read that lacks something
 * proves a loss only if it began `convergenceMs` after the first final read; until then its key stays unsettled.
 */
export abstract class ConvergenceCheck<State> extends OperationCheck {
  protected readonly states: KeyStates<State>;
  /** Set if the test waives durability: losses are then counted, and allowed. */
  protected mayLose = false;
  /** Set if it knows only completed operations. It must then settle no key earlier than a check of all events would. */
  protected isReplay = false;
  readonly #convergenceNs: number;
  readonly #settled = new Set<string>();
  #deadline: number | undefined;

  constructor(create: () => State, convergenceMs: number, ...counts: readonly string[]) {
    super('acknowledged', 'lost', ...counts);
    this.states = new KeyStates(create);
    this.#convergenceNs = convergenceMs * 1e6;
  }

  override observe(event: HistoryEvent): void {
    this.mayLose ||= noteOf(event)?.run?.waived.includes('durability') === true;
    super.observe(event);
  }

  /** Takes an operation whose invocation was not observed. That suffices for {@link isSettled}. */
  replay(operation: CompletedOperation): void {
    this.isReplay = true;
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

  /**
   * Judges a final read by what it lacks; returns whether that settles its key. `count`: how many writes it lacks, if
   * not one for each violation.
   */
  protected settle(
    read: CompletedOperation,
    losses: readonly CheckerViolation[],
    count = losses.length,
  ): boolean {
    const isEarly = this.isEarly(read);
    if (this.#settled.has(read.key) || (losses.length > 0 && isEarly)) return false;
    this.#settled.add(read.key);
    for (const loss of losses) this.findings[this.mayLose ? 'allow' : 'violation']('lost', loss);
    this.findings.count('lost', count - losses.length);
    return true;
  }

  /** Whether a replica may still lag at the time of this final read. */
  protected isEarly(read: CompletedOperation): boolean {
    this.#deadline ??= read.time + this.#convergenceNs;
    return this.#convergenceNs > 0 && read.time < this.#deadline;
  }

  protected unknownReason(): string | undefined {
    const unread = this.keys().filter((key) => !this.#settled.has(key));
    if (unread.length > 0)
      return `${unread.length} of the keys, such as ${unread[0]}, had no conclusive final read`;
    return this.findings.count('acknowledged', 0) === 0 ? 'no write was acknowledged' : undefined;
  }
}
