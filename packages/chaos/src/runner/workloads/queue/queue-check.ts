import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { ElementCheck, type Elements, type Write } from '../../checkers/element-check.ts';
import { Unreached } from '../../checkers/unreached.ts';

export type Delivery = 'exactly-once' | 'at-least-once';

interface Queue extends Elements {
  /** Each dequeue with an unknown outcome may have taken one element. */
  unknownDequeues: number;
  /** How often the final dequeues have returned an element again. */
  repeats: number;
}

/**
 * A dequeue of unknown outcome excuses one loss in its queue. If any losses were excused, the run is inconclusive
 * unless at least this share of its elements was in queues without such dequeues.
 */
const LEAST_SHARE_WITHOUT_EXCUSE = 1 / 4;
/**
 * An at-least-once queue that repeats its elements this often in the final dequeues is assumed never to remove them.
 */
const MAX_REPEATS_PER_ELEMENT = 10;

/**
 * Checks an unordered queue. By the time the queue is drained, each acknowledged element must have been dequeued
 * exactly once or at least once, depending on `delivery`.
 */
export class QueueCheck extends ElementCheck<Queue> {
  readonly #delivery: Delivery;
  readonly #unreached = new Unreached();
  #withoutExcuse = 0;
  #excused = 0;

  constructor(convergenceMs: number, delivery: Delivery = 'exactly-once') {
    super('enqueue', () => ({ writes: new Map(), unknownDequeues: 0, repeats: 0 }), convergenceMs);
    this.#delivery = delivery;
  }

  override observe(event: HistoryEvent): void {
    this.#unreached.observe(event);
    super.observe(event);
  }

  protected override completed(operation: CompletedOperation): void {
    const isUnreached = this.#unreached.isUnreached(operation, this.isReplay);
    if (!isUnreached || operation.f !== 'dequeue' || operation.type !== 'info') super.completed(operation);
  }

  protected read(dequeue: CompletedOperation, queue: Queue): void {
    const { type, result, final } = dequeue;
    if (dequeue.f !== 'dequeue' || type === 'fail') return;
    if (type === 'info') return void queue.unknownDequeues++;
    if (result === null) return final ? this.#drained(dequeue, queue) : undefined;
    const write = this.see(dequeue, result, queue);
    if (write?.seenBy === dequeue.index) return;
    if (write !== undefined && this.#mayRepeat(dequeue, write, queue)) return;
    // A queue that repeats or invents elements may never run empty.
    if (final) this.settle(dequeue, []);
  }

  protected override unknownReason(): string | undefined {
    const acknowledged = this.findings.count('acknowledged', 0);
    const isBlind = this.#excused > 0 && this.#withoutExcuse < LEAST_SHARE_WITHOUT_EXCUSE * acknowledged;
    if (!isBlind || this.mayLose) return super.unknownReason();
    return `${this.#excused} acknowledged elements were never returned, but dequeues of unknown outcome may have taken them; answer fail for a dequeue that certainly took nothing, or leave some queues alone until the final dequeues`;
  }

  #mayRepeat({ key, index, result, final }: CompletedOperation, write: Write, queue: Queue): boolean {
    if (final) queue.repeats++;
    const isAtLeastOnce = this.#delivery === 'at-least-once';
    if (isAtLeastOnce && queue.repeats <= MAX_REPEATS_PER_ELEMENT * queue.writes.size) {
      this.findings.count('redelivered');
      return true;
    }
    const what = isAtLeastOnce ? 'dequeues keep returning it and never remove it' : 'dequeued more than once';
    const sentence = `${JSON.stringify(result)} was enqueued to ${key} once, but ${what}.`;
    const operations = [write.index, write.seenBy ?? index, index];
    this.findings.violation('duplicated', { sentence, key, operations });
    return false;
  }

  #drained(dequeue: CompletedOperation, queue: Queue): void {
    const { unknownDequeues, writes } = queue;
    const excuse =
      unknownDequeues === 0
        ? ''
        : `; more elements are missing than the ${unknownDequeues} that dequeues of unknown outcome may have taken`;
    const where = `no dequeue returned it before the queue was empty${excuse}`;
    const missing = this.losses(dequeue, queue, (_, { seenBy }) => seenBy !== undefined, where);
    // An at-least-once queue may still deliver what a consumer took and never acknowledged.
    if (this.#delivery === 'at-least-once' && missing.length > 0 && this.isEarly(dequeue)) return;
    if (!this.settle(dequeue, missing.slice(unknownDequeues))) return;
    if (unknownDequeues === 0)
      this.#withoutExcuse += [...writes.values()].filter(({ type }) => type === 'ok').length;
    else if (missing.length > 0)
      this.#excused = this.findings.count('excused', Math.min(missing.length, unknownDequeues));
  }
}
