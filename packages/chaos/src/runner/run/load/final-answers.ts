import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Operation } from '../../history/operation.ts';

export interface AnsweredRead {
  readonly operation: Operation;
  readonly result: Json;
}

/** What the final operations of the main workload have answered so far. */
export class FinalAnswers {
  /** Whether an operation that had been answered failed for good when it was repeated. */
  hasRefusedRepetition = false;
  readonly #answered = new Set<string>();
  readonly #lastReads = new Map<string, AnsweredRead>();
  readonly #writes = new Map<string, Operation>();

  /** The reads that followed the last other operation, each with its latest answer. */
  get lastReads(): AnsweredRead[] {
    return [...this.#lastReads.values()];
  }

  /** One operation of each function that may have changed something. */
  get writes(): Operation[] {
    return [...this.#writes.values()];
  }

  has(operation: Operation): boolean {
    return this.#answered.has(JSON.stringify(operation));
  }

  add(operation: Operation, { type, result }: CompletedOperation, isRead: boolean): void {
    if (type !== 'ok') return void (this.hasRefusedRepetition ||= this.has(operation));
    const id = JSON.stringify(operation);
    this.#answered.add(id);
    if (isRead) return void this.#lastReads.set(id, { operation, result });
    this.#lastReads.clear();
    this.#writes.set(operation.f, operation);
  }
}
