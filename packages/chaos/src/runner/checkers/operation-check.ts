import { OperationPairing, type CompletedOperation } from '../history/completed-operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import type { Check, CheckerResult } from './checker.ts';
import { Findings } from './findings.ts';

export type InvokedOperation = Pick<CompletedOperation, 'index' | 'time' | 'process' | 'f' | 'key' | 'value'>;

/** A check that follows each operation from its invocation to its outcome. */
export abstract class OperationCheck implements Check {
  protected readonly findings: Findings;
  readonly #pairing = new OperationPairing();

  /** `counts`: the names of the counts that appear in the result even if they are zero. */
  constructor(...counts: readonly string[]) {
    this.findings = new Findings(...counts);
  }

  observe(event: HistoryEvent): void {
    const operation = this.#pairing.add(event);
    if (operation !== undefined) this.completed(operation);
    else if (event.type === 'invoke') this.invoked?.(event);
  }

  isViolated(): boolean {
    return this.findings.isViolated;
  }

  finish(): CheckerResult {
    return this.findings.result(this.unknownReason());
  }

  protected invoked?(operation: InvokedOperation): void;
  protected abstract completed(operation: CompletedOperation): void;
  /** Returns the reason why the history is inconclusive, or undefined if it is conclusive. */
  protected abstract unknownReason(): string | undefined;
}
