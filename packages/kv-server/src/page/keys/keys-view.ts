import { clip, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { messageOf, piecesOf, textsOf } from '../api.ts';
import { fieldsOf } from '../fields.ts';
import type { View } from '../view.ts';
import { promptView } from './prompt-view.ts';
import { rangeOf, readFolder, type Folder, type Item } from './keys.ts';
import { choose, chosen, create, isOutdated, valueView } from './value-view.ts';

const prefix = signal('');
const folder = signal<Folder | null>(null);
const trouble = signal('');
/** The number of changes not shown yet: the list does not move while the user reads it. */
const changes = signal(0);
let watching = new AbortController();
const RETRY_MS = 1_000;

async function enter(next: string): Promise<void> {
  watching.abort();
  watching = new AbortController();
  try {
    const read = await readFolder(next);
    prefix.value = next;
    folder.value = read;
    trouble.value = '';
    changes.value = 0;
    void watch(next, read.revision, watching.signal);
  } catch (error) {
    trouble.value = messageOf(error);
  }
}

/** Watches a prefix, counts its changes, and marks the open key as outdated if it changed. */
async function watch(wanted: string, revision: number, end: AbortSignal): Promise<void> {
  let since = revision + 1;
  while (!end.aborted) {
    try {
      const events = await textsOf(`v1/watch?${rangeOf(wanted)}&since=${since}`, end);
      for await (const event of piecesOf(events, '\n\n')) since = Math.max(since, 1 + handleEvent(event));
    } catch {
      // The loop reconnects unless the watch was aborted.
    }
    await new Promise((resolve) => window.setTimeout(resolve, RETRY_MS));
  }
}

/** Handles a server-sent event and returns its revision. */
function handleEvent(event: string): number {
  const data = /^data: (.*)$/m.exec(event)?.[1];
  const id = Number(/^id: (\d+)$/m.exec(event)?.[1] ?? 0);
  if (data === undefined) return id;
  const { changes: all = [] } = JSON.parse(data) as { readonly changes?: readonly Item[] };
  changes.value += all.length;
  const open = chosen.value[0];
  if (all.some(({ key, modRevision }) => key === open?.key && modRevision !== open.modRevision))
    isOutdated.value = true;
  return id;
}

/** Loads and watches the current folder until `end`. */
function watchFolder(end: AbortSignal): void {
  void enter(prefix.value);
  end.addEventListener('abort', () => watching.abort());
}

export const keysView: View = { name: 'Keys', path: 'keys', render, watch: watchFolder };

function render(): VNode {
  return h(
    'div',
    { class: 'data' },
    h('section', { class: 'card', 'aria-label': 'Keys' }, breadcrumbs(), list(), newKey()),
    h('section', { class: 'card', 'aria-label': 'Selected key' }, valueView()),
    promptView(),
  );
}

function breadcrumbs(): VNode {
  const parts = prefix.value.split('/').slice(0, -1);
  return h(
    'nav',
    { 'aria-label': 'Folder' },
    h('button', { class: 'link', onClick: () => void enter('') }, 'all keys'),
    ...parts.flatMap((part, position) => [
      ' / ',
      h(
        'button',
        { class: 'link', onClick: () => void enter(`${parts.slice(0, position + 1).join('/')}/`) },
        visible(part) || '(empty)',
      ),
    ]),
    changes.value === 0
      ? null
      : h(
          'button',
          { class: 'notice', onClick: () => void enter(prefix.value) },
          `${changes.value} changed: show`,
        ),
  );
}

function list(): VNode {
  const { value } = folder;
  if (trouble.value !== '') return h('p', { role: 'alert' }, visible(trouble.value));
  if (value === null) return h('p', { class: 'hint' }, 'Reading…');
  if (value.entries.length === 0)
    return h(
      'p',
      null,
      prefix.value === '' ? 'Nothing stored yet. Write the first key below.' : 'Nothing here any more.',
    );
  return h(
    'ul',
    { class: 'keys-list' },
    ...value.entries.map((entry) => {
      const isFolder = typeof entry === 'string';
      const name = isFolder
        ? entry.slice(prefix.value.length)
        : entry.key.slice(entry.keyEncoding === 'base64' ? 0 : prefix.value.length);
      const open = (): void => {
        if (isFolder) void enter(entry);
        else choose(entry).catch((error: unknown) => (trouble.value = messageOf(error)));
      };
      const isOpen = !isFolder && chosen.value[0]?.key === entry.key;
      return h(
        'li',
        { key: isFolder ? entry : `key ${entry.key}` },
        h(
          'button',
          { class: `link ${isFolder ? 'folder' : ''}`, 'aria-current': isOpen, onClick: open },
          clip(visible(name)) || '(empty)',
        ),
      );
    }),
    value.isCut ? h('li', { class: 'hint' }, `Only the first ${value.entries.length} are shown.`) : null,
  );
}

function newKey(): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const field = fieldsOf(event);
    void create(field('key'), field('value')).then(async (isDone) => {
      if (!isDone) return;
      form.reset();
      await enter(prefix.value);
    });
  };
  const form = h(
    'form',
    { onSubmit, class: 'bar' },
    h('input', {
      name: 'key',
      'aria-label': 'Key',
      placeholder: 'key',
      required: true,
      class: 'search',
      defaultValue: prefix.value,
    }),
    h('input', { name: 'value', 'aria-label': 'Value', placeholder: 'value', class: 'search' }),
    h('button', null, 'Write'),
  );
  const isEmpty = folder.value?.entries.length === 0;
  return isEmpty ? form : h('details', null, h('summary', null, 'New key'), form);
}
