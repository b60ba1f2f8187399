import type { CompletedOperation } from '../../history/completed-operation.ts';
import { ElementCheck, type Elements } from '../../checkers/element-check.ts';

/** Checks a grow-only set. Reads may be stale, but the final read must contain every acknowledged element. */
export class SetCheck extends ElementCheck<Elements> {
  constructor(convergenceMs: number) {
    super('add', () => ({ writes: new Map() }), convergenceMs);
  }

  protected read(read: CompletedOperation, state: Elements): void {
    if (read.type !== 'ok' || read.f !== 'read') return;
    const elements = this.seeAll(read, state);
    if (read.final)
      this.settle(
        read,
        this.losses(read, state, (element) => elements.has(element), 'the final read lacks it'),
      );
  }
}
