import type { CompletedOperation } from '../../history/completed-operation.ts';
import { ConvergenceCheck } from '../../checkers/convergence-check.ts';
import type { InvokedOperation } from '../../checkers/operation-check.ts';

interface Counter {
  acknowledged: number;
  /** The sum of all adds that were invoked and have not failed. */
  possible: number;
  /** The last acknowledged add, if any. */
  lastAdd: number[];
  /** The highest value that a read returned, if that is more than was acknowledged by then. */
  observed?: { readonly value: number; readonly index: number };
}

/**
 * Checks a grow-only counter. No read may exceed the adds so far, and the final read must include all adds that were
 * acknowledged or seen by a read.
 */
export class CounterCheck extends ConvergenceCheck<Counter> {
  protected override readonly namesWrites = false;

  constructor(convergenceMs: number) {
    super(() => ({ acknowledged: 0, possible: 0, lastAdd: [] }), convergenceMs, 'unexpected');
  }

  protected override invoked({ f, key, value }: InvokedOperation): void {
    if (f === 'add' && !(typeof value === 'number' && value >= 0))
      throw new TypeError(`the counter only grows, so it cannot add ${JSON.stringify(value)}`);
    this.states.get(key).possible += f === 'add' ? Number(value) : 0;
  }

  protected completed(operation: CompletedOperation): void {
    const { f, key, type, value, index } = operation;
    const counter = this.states.get(key);
    if (f === 'read' && type === 'ok') this.#read(operation, counter);
    if (f !== 'add') return;
    if (type === 'fail') counter.possible -= Number(value);
    if (type !== 'ok') return;
    counter.acknowledged += Number(value);
    counter.lastAdd = [index];
    this.findings.count('acknowledged', Number(value));
  }

  #read(read: CompletedOperation, counter: Counter): void {
    const { acknowledged, possible, lastAdd, observed } = counter;
    const { key, index } = read;
    const found = Number(read.result);
    const operations = [...lastAdd, index];
    if (found < 0 || found > possible) {
      const sentence = `a read of ${key} returned ${found}, but the adds that had not failed total ${possible}.`;
      this.findings.violation('unexpected', { sentence, key, operations });
    }
    // A replay does not know the adds that are pending.
    const isPossible = found <= possible || this.isReplay;
    if (isPossible && found > Math.max(acknowledged, observed?.value ?? 0))
      counter.observed = { value: found, index };
    if (!read.final) return;
    const [least, what, shownBy] =
      observed !== undefined && observed.value > acknowledged
        ? [observed.value, 'an earlier read returned', [observed.index]]
        : [acknowledged, 'the acknowledged adds total', lastAdd];
    const sentence = `the final read of ${key} returned ${found}, but ${what} ${least}.`;
    const loss = { sentence, key, operations: [...shownBy, index], at: shownBy[0] ?? index };
    this.settle(read, least > found ? [loss] : [], Math.max(0, least - found));
  }
}
