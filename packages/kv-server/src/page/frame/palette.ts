import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { button, dialog } from '../ui/index.ts';
import { nameOfKey, type Command } from './commands.ts';

/** The open dialog: the command palette or the table of shortcuts. */
const opened = signal<'commands' | 'keys' | null>(null);
const wanted = signal('');
const position = signal(0);

export function open(what: 'commands' | 'keys'): void {
  wanted.value = '';
  position.value = 0;
  opened.value = what;
}

function close(): void {
  opened.value = null;
}

/** The dialog that is open, if any. */
export function palette(commands: () => readonly Command[]): VNode | null {
  if (opened.value === null) return null;
  return opened.value === 'keys'
    ? dialog({ title: 'Keyboard shortcuts', onClose: close }, keys(commands()))
    : dialog({ title: 'Commands', onClose: close, class: 'palette' }, choice(commands()));
}

function keys(commands: readonly Command[]): VNode {
  const rows = [
    ['Ctrl K, ⌘ K', 'All commands by name'],
    ...commands.flatMap(({ name, key }) => (key === undefined ? [] : [[nameOfKey(key), name]])),
  ];
  return h(
    'div',
    { class: 'stack' },
    h(
      'table',
      { class: 'data-table' },
      h(
        'tbody',
        null,
        ...rows.map(([key = '', name = '']) =>
          h('tr', { key }, h('th', { scope: 'row' }, h('kbd', null, key)), h('td', null, name)),
        ),
      ),
    ),
    h('div', { class: 'actions' }, button('Close', close)),
  );
}

/** The commands whose names contain all typed words, in any order. */
function matching(commands: readonly Command[]): readonly Command[] {
  const words = wanted.value.toLowerCase().split(/\s+/);
  return commands.filter(({ name }) => words.every((word) => name.toLowerCase().includes(word)));
}

function choice(all: readonly Command[]): VNode {
  const commands = matching(all);
  const at = Math.min(position.value, commands.length - 1);
  const run = (command: Command | undefined): void => {
    if (command === undefined) return;
    close();
    command.act();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Enter') run(commands[at]);
    else if (step === undefined) return;
    else position.value = Math.max(0, Math.min(commands.length - 1, at + step));
    event.preventDefault();
  };
  return h(
    'div',
    { class: 'stack' },
    h('input', {
      class: 'search',
      role: 'combobox',
      'aria-label': 'Command by name',
      'aria-expanded': true,
      'aria-controls': 'commands',
      'aria-activedescendant': `command-${at}`,
      autocomplete: 'off',
      placeholder: 'What do you want to do?',
      value: wanted.value,
      onKeyDown,
      onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) => {
        wanted.value = currentTarget.value;
        position.value = 0;
      },
    }),
    h(
      'ul',
      { role: 'listbox', id: 'commands', 'aria-label': 'Commands' },
      ...commands.map((command, each) =>
        h(
          'li',
          {
            key: command.name,
            id: `command-${each}`,
            role: 'option',
            'aria-selected': each === at,
            ref: each === at ? scrollIntoView : null,
            onClick: () => run(command),
          },
          command.name,
          command.key === undefined ? null : h('kbd', null, nameOfKey(command.key)),
        ),
      ),
    ),
    commands.length === 0 ? h('p', { class: 'hint' }, 'No matching command.') : null,
  );
}

function scrollIntoView(option: Element | null): void {
  option?.scrollIntoView({ block: 'nearest' });
}
