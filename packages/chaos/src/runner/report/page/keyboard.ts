import { attachKeys, stepKeys, viewKeys } from '@seaworthy/porcupine/page';
import type { KeyHelp } from '@seaworthy/porcupine/page';
import type { Timeline } from './timeline.ts';

export const keys: KeyHelp = [
  ['+ −', 'zoom in, zoom out'],
  ['← →', 'earlier, later'],
  ['Home', 'the whole run'],
  ['N P', 'next, previous operation that matches the filter'],
  ['↑ ↓', 'to the process above, below'],
  ['Esc', 'unpin'],
  ['/', 'search'],
];

/** Everything that the pointer does on the timeline, from the keyboard. */
export function attachKeyboard(timeline: Timeline, focusSearch: () => void): void {
  attachKeys(timeline.canvas, { ...viewKeys(timeline), ...stepKeys(timeline), '/': focusSearch });
}
