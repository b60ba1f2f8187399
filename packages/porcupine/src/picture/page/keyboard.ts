import { attachKeys, stepKeys, viewKeys } from '../../page/index.ts';
import type { KeyHelp } from '../../page/index.ts';
import type { Model } from './model.ts';
import type { Timeline } from './timeline.ts';

const keys: KeyHelp = [
  ['+ −', 'zoom in, zoom out'],
  ['← →', 'pan left, pan right'],
  ['Home', 'show the whole history'],
  ['N P', 'next, previous operation that matches the filter'],
  ['] [', 'next, previous operation in the order of its partition'],
  ['↑ ↓', 'move to the process above, below'],
  ['V', 'next violation'],
  ['Esc', 'unpin the selection'],
  ['/', 'search'],
];

/**
 * Returns the keyboard help. A history of transactions has no linearization, so the shortcuts for stepping through a
 * linearization are left out.
 */
export function keysOf({ noun }: Model): KeyHelp {
  if (noun === 'operation') return keys;
  return keys
    .filter(([key]) => key !== '] [')
    .map(([key, text]) => [key, text.replace('operation', noun).replace('violation', 'anomaly')]);
}

/** Adds keyboard shortcuts for everything that the pointer can do on the timeline. */
export function attachKeyboard(timeline: Timeline, focusSearch: () => void, nextViolation: () => void): void {
  attachKeys(timeline.canvas, {
    ...viewKeys(timeline),
    ...stepKeys(timeline),
    ']': () => stepInOrder(timeline, 1),
    '[': () => stepInOrder(timeline, -1),
    v: nextViolation,
    '/': focusSearch,
  });
}

/** Moves to the next or previous operation in the main order of the partition. */
function stepInOrder(timeline: Timeline, direction: 1 | -1): void {
  const { model } = timeline.context;
  const here = timeline.pinnedOperation;
  if (here === undefined) {
    timeline.step(direction);
    return;
  }
  const order = model.data.partitions[model.partition[here]!]?.orders[0];
  const position = order?.operations.indexOf(here) ?? -1;
  const next = position < 0 ? undefined : order?.operations[position + direction];
  if (next !== undefined) timeline.pinOperation(next);
}
