import { signal } from '@preact/signals';

import { navigate } from '../router.ts';
import { moment, save, shift, shown, STEP_MS, walk } from '../state.ts';
import type { View } from '../view.ts';
import { chooseRecording } from './choose-recording.ts';
import { replay, SPEEDS } from './timeline.ts';

/** An entry of the command palette, with an optional shortcut. */
export interface Command {
  readonly name: string;
  /** A `KeyboardEvent.key`, with letters in lower case. */
  readonly key?: string;
  readonly act: () => void;
}

/** Single-key shortcuts can be turned off, for users of speech input or who press keys by accident. */
const areKeysOn = signal(true);

/**
 * The commands of the page's frame. The commands of the time line are offered only in views that have a time line, so
 * that their keys scroll the page in other views.
 */
export function commandsFor(views: readonly View[], current: View): readonly Command[] {
  return [
    ...views.map(({ name, path }, position) => ({
      name: `Show ${name}`,
      key: String(position + 1),
      act: () => navigate(path),
    })),
    ...(current.hasTimeline === true ? timeCommands() : []),
    { name: 'Save recording', act: save },
    { name: 'Open recording', act: chooseRecording },
    {
      name: areKeysOn.value ? 'Turn off single-key shortcuts' : 'Turn on single-key shortcuts',
      act: () => (areKeysOn.value = !areKeysOn.value),
    },
  ];
}

function timeCommands(): readonly Command[] {
  return [
    {
      name: moment.value === null ? 'Pause' : 'Resume',
      key: ' ',
      act: () => (moment.value = moment.value === null ? shown.value.recording.to : null),
    },
    { name: 'Five seconds earlier', key: 'ArrowLeft', act: () => shift(-STEP_MS) },
    { name: 'Five seconds later', key: 'ArrowRight', act: () => shift(STEP_MS) },
    { name: 'Previous event', key: 'p', act: () => walk(-1) },
    { name: 'Next event', key: 'n', act: () => walk(1) },
    { name: 'To the beginning', key: 'Home', act: () => (moment.value = shown.value.recording.from) },
    { name: 'Back to now', key: 'End', act: () => (moment.value = null) },
    ...SPEEDS.filter(([speed]) => speed !== '0').map(([speed, name]) => ({
      name: `Replay, ${name}`,
      act: () => replay(Number(speed)),
    })),
  ];
}

/** The command for a key pressed outside form controls. */
export function commandOf(event: KeyboardEvent, commands: readonly Command[]): Command | undefined {
  // Leave the key to a focused control that uses it. Buttons use only the space bar.
  const takers = event.key === ' ' ? 'input, textarea, select, button, summary' : 'input, textarea, select';
  if (event.target instanceof Element && event.target.closest(takers) !== null) return undefined;
  if (event.defaultPrevented || !areKeysOn.value || event.ctrlKey || event.metaKey || event.altKey)
    return undefined;
  const key = event.key.length === 1 ? event.key.toLowerCase() : event.key;
  return commands.find((command) => command.key === key);
}

const NAMES: Readonly<Record<string, string>> = { ' ': 'Space', ArrowLeft: '←', ArrowRight: '→' };

/** The label of a key. */
export function nameOfKey(key: string): string {
  return NAMES[key] ?? (key.length === 1 ? key.toUpperCase() : key);
}
