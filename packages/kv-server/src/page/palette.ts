import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { nameOfKey, type Command } from './commands.ts';
import { h } from './element.ts';

/** The open dialog: the command palette or the table of shortcuts. */
export const opened = signal<'commands' | 'keys' | null>(null);
const wanted = signal('');
const position = signal(0);

export function open(what: 'commands' | 'keys'): void {
  wanted.value = '';
  position.value = 0;
  opened.value = what;
}

/** A modal dialog traps the focus, and restores it when it closes. */
function show(dialog: HTMLDialogElement | null): void {
  if (dialog?.open === false) dialog.showModal();
}

/** Closes at once: the `close` event comes a frame later, and a key pressed until then would be lost. */
function close({ currentTarget }: Event): void {
  const dialog = (currentTarget as Element).closest('dialog');
  // Another dialog may be open by now.
  if (dialog?.isConnected !== true) return;
  dialog.close();
  opened.value = null;
}

/** The dialog that is open, if any. */
export function palette(commands: () => readonly Command[]): VNode | null {
  if (opened.value === null) return null;
  const isKeys = opened.value === 'keys';
  return h(
    'dialog',
    {
      ref: show,
      class: 'palette',
      'aria-label': isKeys ? 'Keyboard shortcuts' : 'Commands',
      onCancel: close,
      onClose: close,
      // Only a click outside the content targets the dialog itself.
      onClick: (event: MouseEvent) => {
        if (event.target === event.currentTarget) close(event);
      },
    },
    isKeys ? keys(commands()) : choice(commands()),
  );
}

function keys(commands: readonly Command[]): VNode {
  const rows = [
    ['Ctrl K, ⌘ K', 'All commands by name'],
    ...commands.flatMap(({ name, key }) => (key === undefined ? [] : [[nameOfKey(key), name]])),
  ];
  return h(
    'div',
    null,
    h('h2', null, 'Keyboard shortcuts'),
    h(
      'table',
      { class: 'members' },
      h(
        'tbody',
        null,
        ...rows.map(([key = '', name = '']) =>
          h('tr', { key }, h('th', { scope: 'row' }, h('kbd', null, key)), h('td', null, name)),
        ),
      ),
    ),
    h('form', { method: 'dialog' }, h('button', null, 'Close')),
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
  const run = (command: Command | undefined, event: Event): void => {
    if (command === undefined) return;
    close(event);
    command.act();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Enter') run(commands[at], event);
    else if (step === undefined) return;
    else position.value = Math.max(0, Math.min(commands.length - 1, at + step));
    event.preventDefault();
  };
  return h(
    'div',
    null,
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
            onClick: (event: MouseEvent) => run(command, event),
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
