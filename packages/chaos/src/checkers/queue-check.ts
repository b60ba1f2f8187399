import type { CompletedOperation } from '../history/completed-operation.ts';
import { ElementCheck, type Elements } from './element-check.ts';

interface Queue extends Elements {
  /** Each dequeue with an unknown outcome may have taken one element. */
  unknownDequeues: number;
}

/** A queue in any order: each acknowledged element is dequeued exactly once by the time that the queue is drained. */
export class QueueCheck extends ElementCheck<Queue> {
  constructor(convergenceMs: number) {
    super('enqueue', () => ({ writes: new Map(), unknownDequeues: 0 }), convergenceMs);
  }

  protected read(dequeue: CompletedOperation, queue: Queue): void {
    const { type, key, index, result, final } = dequeue;
    if (dequeue.f !== 'dequeue' || type === 'fail') return;
    if (type === 'info') return void queue.unknownDequeues++;
    if (result === null) return final ? this.#drained(dequeue, queue) : undefined;
    const write = this.see(dequeue, result, queue);
    if (write?.seenBy === index) return;
    if (write?.seenBy !== undefined) {
      const sentence = `${JSON.stringify(result)} was enqueued to ${key} once, but dequeued more than once.`;
      this.findings.violation('duplicated', {
        sentence,
        key,
        operations: [write.index, write.seenBy, index],
      });
    }
    // A queue that repeats or invents elements may never run empty.
    if (final) this.settle(dequeue, []);
  }

  #drained(dequeue: CompletedOperation, queue: Queue): void {
    const { unknownDequeues } = queue;
    const excuse =
      unknownDequeues === 0
        ? ''
        : `; more are missing than the ${unknownDequeues} that dequeues of unknown outcome may have taken`;
    const where = `no dequeue returned it before the queue was empty${excuse}`;
    const missing = this.losses(dequeue, queue, (_, { seenBy }) => seenBy !== undefined, where);
    this.settle(dequeue, missing.slice(unknownDequeues));
  }
}
