import type { CompletedOperation } from '../history/completed-operation.ts';
import type { Json } from '../history/operation.ts';
import type { CheckerViolation } from './checker.ts';
import { ConvergenceCheck } from './convergence-check.ts';
import type { InvokedOperation } from './operation-check.ts';

/** The write of one element. Operations are named by the indices of their invocations. */
export interface Write {
  readonly index: number;
  /** Also `info` while the write is pending. */
  type: 'ok' | 'fail' | 'info';
  /** The index of its acknowledgement. */
  endIndex?: number;
  /** The first operation that returned the element. */
  seenBy?: number;
}

export interface Elements {
  readonly writes: Map<Json, Write>;
  /** Used in a replay: for each element whose write has not completed yet, the first read that returned it. */
  early?: Map<Json, number>;
}

/**
 * The common check for sets, logs and queues: each element is written once, and every element that is read must come
 * from a write that did not fail.
 */
export abstract class ElementCheck<State extends Elements> extends ConvergenceCheck<State> {
  readonly #write: string;

  /** `write`: the function that writes an element. */
  constructor(write: string, create: () => State, convergenceMs: number) {
    super(create, convergenceMs, 'duplicated', 'unexpected');
    this.#write = write;
  }

  protected override invoked({ f, key, value, index }: InvokedOperation): void {
    const { writes, early } = this.states.get(key);
    if (f !== this.#write) return;
    if (writes.has(value) || typeof value !== 'number')
      throw new TypeError(`each ${f} must write a unique number, found ${JSON.stringify(value)}`);
    const seenBy = early?.get(value);
    writes.set(value, { index, type: 'info', ...(seenBy === undefined ? {} : { seenBy }) });
  }

  protected completed(operation: CompletedOperation): void {
    const { f, key, value, type } = operation;
    const state = this.states.get(key);
    const write = state.writes.get(value);
    if (f !== this.#write || write === undefined) return this.read(operation, state);
    write.type = type;
    if (type === 'fail' && write.seenBy !== undefined) this.#reportFailed(key, value, write, write.seenBy);
    if (type !== 'ok') return;
    write.endIndex = operation.endIndex;
    this.findings.count('acknowledged');
  }

  /** Judges an operation that is not a write, whatever its outcome. */
  protected abstract read(operation: CompletedOperation, state: State): void;

  /** Notes that an operation returned the element. Returns its write, if there is one. */
  protected see({ f, key, index }: CompletedOperation, element: Json, state: State): Write | undefined {
    const write = state.writes.get(element);
    if (write === undefined) {
      if (this.isReplay) (state.early ??= new Map()).set(element, index);
      const sentence = `${f} of ${key} returned ${JSON.stringify(element)}, which no ${this.#write} had written there.`;
      this.findings.violation('unexpected', { sentence, key, operations: [index] });
    } else if (write.seenBy === undefined) {
      write.seenBy = index;
      if (write.type === 'fail') this.#reportFailed(key, element, write, index);
    }
    return write;
  }

  /** Judges the list that a read returned; returns its elements, each once. */
  protected seeAll(read: CompletedOperation, state: State): Set<Json> {
    const { key, index } = read;
    const elements = new Set<Json>();
    for (const element of read.result as readonly Json[]) {
      const write = this.see(read, element, state);
      if (elements.has(element) && write !== undefined) {
        const sentence = `a read of ${key} returned ${JSON.stringify(element)} more than once.`;
        this.findings.violation('duplicated', { sentence, key, operations: [write.index, index] });
      }
      elements.add(element);
    }
    return elements;
  }

  /** The elements that were acknowledged or observed, and that a final read does not account for. */
  protected losses(
    { key, index }: CompletedOperation,
    { writes }: State,
    isPresent: (element: Json, write: Write) => boolean,
    where: string,
  ): CheckerViolation[] {
    return [...writes].flatMap(([element, write]) => {
      const seenBy = write.type === 'info' && write.seenBy !== undefined ? [write.seenBy] : [];
      if ((write.type !== 'ok' && seenBy.length === 0) || isPresent(element, write)) return [];
      const how = write.type === 'ok' ? 'acknowledged' : 'seen by a read';
      const sentence = `${this.#write} of ${JSON.stringify(element)} to ${key} was ${how}, but ${where}.`;
      return [{ sentence, key, operations: [write.index, ...seenBy, index], at: write.index }];
    });
  }

  #reportFailed(key: string, element: Json, write: Write, seenBy: number): void {
    const sentence = `${key} returned ${JSON.stringify(element)}, although the ${this.#write} of that element was reported as failed.`;
    this.findings.violation('unexpected', { sentence, key, operations: [write.index, seenBy] });
  }
}
