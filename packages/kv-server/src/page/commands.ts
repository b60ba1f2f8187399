import { signal } from '@preact/signals';

import { moment, save, shift, shown, STEP_MS, view, walk } from './state.ts';
import { replay, SPEEDS } from './timeline.ts';

/** Something that can be done by name, and by key if it has one. */
export interface Command {
  readonly name: string;
  /** As browsers name it, letters small. */
  readonly key?: string;
  readonly act: () => void;
}

/** Whoever dictates or types by accident may want no key to do anything by itself. */
const areKeysOn = signal(true);

/** What can be done in all views. */
export function commandsFor(views: readonly string[]): readonly Command[] {
  return [
    ...views.map((name, position) => ({
      name: `Show ${name}`,
      key: String(position + 1),
      act: () => void (view.value = name),
    })),
    {
      name: moment.value === null ? 'Pause' : 'Go on',
      key: ' ',
      act: () => (moment.value = moment.value === null ? shown.value.recording.to : null),
    },
    { name: 'Five seconds earlier', key: 'ArrowLeft', act: () => shift(-STEP_MS) },
    { name: 'Five seconds later', key: 'ArrowRight', act: () => shift(STEP_MS) },
    { name: 'The event before', key: 'p', act: () => walk(-1) },
    { name: 'The next event', key: 'n', act: () => walk(1) },
    { name: 'To the beginning', key: 'Home', act: () => (moment.value = shown.value.recording.from) },
    { name: 'Back to now', key: 'End', act: () => (moment.value = null) },
    ...SPEEDS.filter(([speed]) => speed !== '0').map(([speed, name]) => ({
      name: `Play again, ${name}`,
      act: () => replay(Number(speed)),
    })),
    { name: 'Save recording', act: save },
    {
      name: areKeysOn.value ? 'Switch single keys off' : 'Switch single keys on',
      act: () => (areKeysOn.value = !areKeysOn.value),
    },
  ];
}

/** What a key that was pressed outside of fields and menus stands for. */
export function commandOf(event: KeyboardEvent, commands: readonly Command[]): Command | undefined {
  // Buttons take the space bar only.
  const takers =
    event.key === ' ' ? 'input, textarea, select, button, summary, a' : 'input, textarea, select';
  if (event.target instanceof Element && event.target.closest(takers) !== null) return undefined;
  if (!areKeysOn.value || event.ctrlKey || event.metaKey || event.altKey) return undefined;
  const key = event.key.length === 1 ? event.key.toLowerCase() : event.key;
  return commands.find((command) => command.key === key);
}

const NAMES: Readonly<Record<string, string>> = { ' ': 'Space', ArrowLeft: '←', ArrowRight: '→' };

/** What stands on a key. */
export function nameOfKey(key: string): string {
  return NAMES[key] ?? (key.length === 1 ? key.toUpperCase() : key);
}
