import type { OperationEvent } from '../../runner/history/event.ts';
import type { JudgedOperation } from './final-operations.ts';
import type { StandIns } from './stand-ins.ts';

interface Point {
  readonly operation: JudgedOperation;
  readonly process: number;
  readonly isEnd: boolean;
}

/**
 * Yields the events that the runner would have recorded for these operations, each with the id of its operation. An
 * event's index is its position.
 *
 * With `standIns`, every operation gets a process of its own. This is needed because operations of one process may
 * overlap here: the steps of a drain are concurrent, and an operation with an unknown outcome ends after all others.
 */
export function* toEvents(
  operations: readonly JudgedOperation[],
  workload: string,
  standIns: StandIns | undefined,
): Generator<readonly [event: OperationEvent, id: number]> {
  const points = operations.flatMap((operation): Point[] => {
    const process = standIns?.add(String(operation.process)) ?? operation.process;
    return [false, true].map((isEnd) => ({ operation, process, isEnd }));
  });
  points.sort((a, b) => (placeOf(a) === placeOf(b) ? rankOf(a) - rankOf(b) : placeOf(a) - placeOf(b)));
  for (const [index, { operation, process, isEnd }] of points.entries()) {
    const { f, key, final = false, id } = operation;
    const type = isEnd ? operation.type : 'invoke';
    const value = type === 'ok' ? operation.result : operation.value;
    yield [{ index, time: index, process, type, f, key, value, workload, final }, id];
  }
}

function placeOf({ operation, isEnd }: Point): number {
  return isEnd ? operation.end : operation.start;
}

/**
 * Orders events that have the same position. A final read ends before the operations that overlap it, and a final
 * dequeue follows all other operations.
 */
function rankOf({ operation: { start, final }, isEnd }: Point): number {
  if (start === Infinity) return isEnd ? 4 : 3;
  if (!isEnd) return 0;
  return final ? 1 : 2;
}
