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

/** Adds keyboard equivalents for everything that the pointer can do on the timeline. */
export function attachKeyboard(timeline: Timeline, focusSearch: () => void): void {
  attachKeys(timeline.canvas, { ...viewKeys(timeline), ...stepKeys(timeline), '/': focusSearch });
}
