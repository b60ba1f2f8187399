import { isOptional } from '../../operation.ts';
import type { Operation } from '../../operation.ts';
import type { Value } from '../../values/cell.ts';
import type { QueueInput, QueueOutput } from './operations.ts';

type QueueOperation = Operation<QueueInput, QueueOutput>;

/**
 * Splits each drain into dequeues. A drain dequeues until the queue is empty, and other operations may run in between.
 * So the drain does not take effect at a single point, but each of its dequeues does, one after another.
 *
 * @param freeId is greater than all ids.
 */
export function expandDrains(
  operations: readonly QueueOperation[],
  freeId: number,
): readonly QueueOperation[] {
  if (!operations.some(isDrain)) return operations;
  let next = freeId;
  return operations.flatMap((operation) => {
    if (!isDrain(operation)) return [operation];
    const steps = isOptional(operation) ? lost(operations, operation) : stepsOf(operations, operation);
    return steps.map((step, i) => ({ ...step, id: i === 0 ? operation.id : next++ }));
  });
}

export function isDrain({ input }: QueueOperation): boolean {
  return input.f === 'dequeue' && input.drain?.step === -1;
}

/** A drain of unknown outcome may have taken any number of elements, up to all of them. */
function lost(operations: readonly QueueOperation[], drain: QueueOperation): QueueOperation[] {
  const { key } = drain.input;
  const enqueues = operations.filter(({ input }) => input.f === 'enqueue' && input.key === key);
  return enqueues.map(() => ({ ...drain, input: { f: 'dequeue', key } }));
}

function stepsOf(operations: readonly QueueOperation[], drain: QueueOperation): QueueOperation[] {
  const { call, return: end, input } = drain;
  const { key } = input;
  const outputs = [...(drain.output as unknown as readonly Value[]), null];
  const isWithin = (point: number) => point > call && point < end;
  if (operations.some((other) => other !== drain && (isWithin(other.call) || isWithin(other.return)))) {
    return outputs.map((output, step) => ({
      ...drain,
      input: { f: 'dequeue', key, drain: { of: drain.id, step } },
      output,
    }));
  }
  // No other event occurs during the drain, so each dequeue can be given its own point in time.
  const pointOf = (i: number) =>
    i === 2 * outputs.length - 1 ? end : call + ((end - call) * i) / (2 * outputs.length - 1);
  return outputs.map((output, step) => ({
    ...drain,
    input: { f: 'dequeue', key },
    output,
    call: pointOf(2 * step),
    return: pointOf(2 * step + 1),
  }));
}
