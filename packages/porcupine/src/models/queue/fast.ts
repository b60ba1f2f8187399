import type { Value } from '../../values/cell.ts';
import type { QueueInput, QueueOutput } from './operations.ts';
import { isOptional } from '../../operation.ts';
import type { Operation } from '../../operation.ts';
import { STRIDE } from '../../fast/fast-path.ts';
import type { FastOutcome, FastPath } from '../../fast/fast-path.ts';
import { Gaps } from '../../fast/gaps.ts';
import { findOvertaking, orderPassages } from '../../fast/passages.ts';
import type { Passages } from '../../fast/passages.ts';

type QueueOperation = Operation<QueueInput, QueueOutput>;
type Outcome = FastOutcome<QueueInput, QueueOutput>;

/**
 * The fast path for queues to which every value is added at most once (Henzinger, Sezgin and Vafeiadis 2013; Bouajjani,
 * Emmi, Enea and Hamza 2015). See packages/porcupine/proofs/fast-paths.md.
 */
export const uniqueQueue: FastPath<QueueInput, QueueOutput> = {
  method: 'queue',
  bytesPerOperation: 256,
  *decide(operations) {
    const items = new Map<Value, Item>();
    for (const operation of operations) {
      if (operation.input.f !== 'enqueue') continue;
      if (items.has(operation.input.value)) return undefined;
      items.set(operation.input.value, { enqueue: operation, dequeue: undefined });
    }
    const empties: QueueOperation[] = [];
    let isSomeLost = false;
    for (const [i, operation] of operations.entries()) {
      if (i % STRIDE === 0) yield;
      const { input, output } = operation;
      if (input.f === 'enqueue') continue;
      // The dequeues of a drain must happen in order, but their call and return times do not express that order.
      if (input.drain !== undefined) return undefined;
      if (isOptional(operation)) {
        // A dequeue of unknown outcome may have taken an item that would otherwise still be in the queue.
        isSomeLost = true;
      } else if (output === undefined) return undefined;
      else if (output === null) empties.push(operation);
      else {
        const item = items.get(output);
        const witness = item === undefined ? [operation] : refuse(item, operation);
        if (witness !== undefined) return isSomeLost ? undefined : { verdict: 'invalid', witness };
        item!.dequeue = operation;
      }
    }
    const outcome = yield* decide([...items.values()].filter(isThere), empties);
    if (outcome.verdict === 'valid' || !isSomeLost) return outcome;
    assignLostDequeues([...items.values()], operations);
    const guessed = yield* decide([...items.values()].filter(isThere), empties);
    // If this assignment of items to dequeues gives a legal order, the history is valid. If not, nothing is proved,
    // since another assignment might work.
    return guessed.verdict === 'valid' ? guessed : undefined;
  },
};

/**
 * Assigns the items that were never dequeued to the dequeues of unknown outcome. The earliest dequeue gets the oldest
 * item.
 */
function assignLostDequeues(items: readonly Item[], operations: readonly QueueOperation[]): void {
  const lost = operations
    .filter((operation) => operation.input.f === 'dequeue' && isOptional(operation))
    .filter(({ output }) => output === undefined)
    .sort((a, b) => a.call - b.call);
  const left = items
    .filter((item) => item.dequeue === undefined && isThere(item))
    .sort((a, b) => a.enqueue.return - b.enqueue.return);
  for (const [i, item] of left.entries()) item.dequeue = lost[i];
}

interface Item {
  readonly enqueue: QueueOperation;
  dequeue: QueueOperation | undefined;
}

/**
 * An item whose enqueue has an unknown outcome can be left out if no dequeue returned it, because no item that was
 * dequeued came after it.
 */
function isThere({ enqueue, dequeue }: Item): boolean {
  return !isOptional(enqueue) || dequeue !== undefined;
}

function refuse(item: Item, dequeue: QueueOperation): QueueOperation[] | undefined {
  if (item.dequeue !== undefined) return [item.enqueue, item.dequeue, dequeue];
  return dequeue.return < item.enqueue.call ? [item.enqueue, dequeue] : undefined;
}

function* decide(items: readonly Item[], empties: readonly QueueOperation[]): Generator<void, Outcome> {
  const witness = (found: readonly number[]) => found.flatMap((i) => operationsOf(items[i]!));
  const passages = passagesOf(items);
  yield;
  const overtaking = findOvertaking(passages);
  if (overtaking !== undefined) return { verdict: 'invalid', witness: witness(overtaking) };
  yield;
  const gaps = new Gaps({ from: passages.enterBy, to: passages.leaveFrom });
  const points: number[] = [];
  for (const empty of empties) {
    const point = gaps.next(empty.call);
    if (point > empty.return) {
      return { verdict: 'invalid', witness: [empty, ...witness(gaps.cover(empty.call, empty.return))] };
    }
    points.push(point);
  }
  yield;
  return { verdict: 'valid', order: arrange(items, empties, withPoints(passages, points)) };
}

function operationsOf({ enqueue, dequeue }: Item): QueueOperation[] {
  return dequeue === undefined ? [enqueue] : [enqueue, dequeue];
}

/**
 * Computes the interval in which each item may enter the queue, and the interval in which it may leave. An item cannot
 * leave before it has entered, so each of the two intervals narrows the other.
 */
function passagesOf(items: readonly Item[]): Passages {
  const passages: Passages = {
    enterFrom: new Float64Array(items.length),
    enterBy: new Float64Array(items.length),
    leaveFrom: new Float64Array(items.length).fill(Infinity),
    leaveBy: new Float64Array(items.length).fill(Infinity),
  };
  for (const [i, { enqueue, dequeue }] of items.entries()) {
    passages.enterFrom[i] = enqueue.call;
    passages.enterBy[i] = enqueue.return;
    if (dequeue === undefined) continue;
    passages.enterBy[i] = Math.min(enqueue.return, dequeue.return);
    passages.leaveFrom[i] = Math.max(enqueue.call, dequeue.call);
    passages.leaveBy[i] = dequeue.return;
  }
  return passages;
}

/** Represents each dequeue that found the queue empty as an item that enters and leaves at one point. */
function withPoints(passages: Passages, points: readonly number[]): Passages {
  const extend = (bounds: Float64Array) => Float64Array.from([...bounds, ...points]);
  return {
    enterFrom: extend(passages.enterFrom),
    enterBy: extend(passages.enterBy),
    leaveFrom: extend(passages.leaveFrom),
    leaveBy: extend(passages.leaveBy),
  };
}

/** Puts all operations in order. Each enqueue and dequeue is placed as early as the preceding operations allow. */
function arrange(items: readonly Item[], empties: readonly QueueOperation[], passages: Passages): number[] {
  const order: number[] = [];
  const leaving: { readonly point: number; readonly id: number }[] = [];
  let left = 0;
  const leaveUntil = (point: number) => {
    while (left < leaving.length && leaving[left]!.point < point) order.push(leaving[left++]!.id);
  };
  let [enterPoint, leavePoint] = [-Infinity, -Infinity];
  for (const i of orderPassages(passages)) {
    enterPoint = Math.max(enterPoint, passages.enterFrom[i]!);
    const item = items[i];
    leaveUntil(item === undefined ? Infinity : enterPoint);
    if (item === undefined) order.push(empties[i - items.length]!.id);
    else order.push(item.enqueue.id);
    leavePoint = Math.max(leavePoint, passages.leaveFrom[i]!);
    if (item?.dequeue !== undefined) leaving.push({ point: leavePoint, id: item.dequeue.id });
  }
  leaveUntil(Infinity);
  return order;
}
