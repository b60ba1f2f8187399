import { ILLEGAL } from './model.ts';
import type { Model } from './model.ts';
import { queue } from './models/queue/model.ts';
import type { QueueInput, QueueOutput } from './models/queue/operations.ts';
import { Rng } from './rng.test.support.ts';
import type { Value } from './values/cell.ts';

/** A queue whose states are closures, so that their size cannot be estimated. */
export const hiddenQueue: Model<() => readonly Value[], QueueInput, QueueOutput> = {
  name: 'hidden queue',
  init: () => () => [],
  step(state, input, output) {
    const after = queue.step(state(), input, output);
    return after === ILLEGAL ? after : () => after;
  },
  equal: (a, b) => queue.equal!(a(), b()),
  hash: (state) => queue.hash!(state()),
};

/** Five clients of a correct queue that grows slowly; 1 % of the answers are lost. */
export function queueEvents(seed: number, operations: number): object[] {
  const rng = new Rng(seed);
  const events: object[] = [];
  const elements: number[] = [];
  const open = new Map<number, { f: string; value: number | null }>();
  for (let begun = 0; begun < operations;) {
    const process = rng.below(5);
    const operation = open.get(process);
    if (operation === undefined) {
      const asked = rng.chance(5 / 9) ? { f: 'enqueue', value: begun } : { f: 'dequeue', value: null };
      begun += 1;
      open.set(process, asked);
      events.push({ process, type: 'invoke', ...asked });
      continue;
    }
    if (operation.value === null) operation.value = elements.shift() ?? null;
    else elements.push(operation.value);
    open.delete(process);
    events.push({ process, type: rng.chance(0.01) ? 'info' : 'ok', ...operation });
  }
  return events;
}
