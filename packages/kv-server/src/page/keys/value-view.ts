import { plural, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { ApiError, requestJson, messageOf } from '../api.ts';
import { compareLines } from './compare.ts';
import { ago } from '../format.ts';
import { pathOf, readBefore, type Item } from './keys.ts';

const FORMS = ['Text', 'JSON', 'Bytes'] as const;
/** A longer value is truncated until the user asks for all of it. */
const SHOWN_CHARACTERS = 65_536;

/** The loaded versions of the open key, the newest first. */
export const chosen = signal<readonly Item[]>([]);
/** The index in `chosen` of the version shown. */
const version = signal(0);
const form = signal<(typeof FORMS)[number]>('Text');
const isComparing = signal(false);
/** The editor's text; null if the editor is closed. */
const draft = signal<string | null>(null);
const trouble = signal('');
const isWhole = signal(false);
/** When the lease of the key ends, by the clock of this computer; null: it has none, or that is not known. */
const leaseEnd = signal<number | null>(null);
/** Whether the open key has changed since it was read. */
export const isOutdated = signal(false);

export async function choose({ key, keyEncoding }: Pick<Item, 'key' | 'keyEncoding'>): Promise<void> {
  const name = { key, ...(keyEncoding === undefined ? {} : { keyEncoding }) };
  chosen.value = [{ ...(await requestJson<Item>(pathOf(name))), ...name }];
  version.value = 0;
  draft.value = null;
  trouble.value = '';
  isComparing.value = false;
  isWhole.value = false;
  isOutdated.value = false;
  leaseEnd.value = null;
  const [open] = chosen.value;
  if (!open?.lease) return;
  // The lease may just have expired.
  const shown = await requestJson<{ readonly leftMs: number }>(`v1/leases/${open.lease}`).catch(() => null);
  // Another key may be open by now.
  if (chosen.value[0] === open) leaseEnd.value = shown === null ? null : Date.now() + shown.leftMs;
}

function showLease({ lease }: Item): string {
  if (!lease) return 'no lease';
  const end = leaseEnd.value;
  if (end === null) return `with lease ${lease}`;
  const leftMs = end - Date.now();
  return `with lease ${lease}, which ends ${leftMs > 0 ? `in ${ago(leftMs)}` : 'now'} unless it is renewed`;
}

/** Shows the version before the one that is shown. */
async function goBack(): Promise<void> {
  const last = chosen.value.at(-1);
  if (version.value === chosen.value.length - 1 && last !== undefined) {
    const before = await readBefore(last);
    if (before === null) {
      trouble.value = 'There is no earlier version, or it was compacted.';
      return;
    }
    chosen.value = [...chosen.value, before];
  }
  version.value++;
}

async function write(
  item: Item | null,
  key: Pick<Item, 'key' | 'keyEncoding'>,
  value: string,
): Promise<boolean> {
  // A conditional write, so that a concurrent change is never overwritten.
  const condition = item === null ? { 'if-none-match': '*' } : { 'if-match': `"${item.modRevision}"` };
  const lease = item?.lease ? `?lease=${item.lease}` : '';
  try {
    await requestJson(`${pathOf(key)}${lease}`, {
      method: 'PUT',
      headers: condition,
      body: JSON.stringify({ value }),
    });
    return true;
  } catch (error) {
    const isTaken = error instanceof ApiError && error.code === 'precondition_failed';
    if (!isTaken) trouble.value = messageOf(error);
    else if (item === null) trouble.value = 'This key already exists.';
    else {
      trouble.value =
        'Another client has changed this key. Your text is kept; review the newest version before you save again.';
      isOutdated.value = true;
    }
    return false;
  }
}

/** Creates a key unless it exists. Resolves with whether it was created. */
export async function create(key: string, value: string): Promise<boolean> {
  const isDone = await write(null, { key }, value);
  if (isDone) await choose({ key });
  return isDone;
}

async function remove(item: Item): Promise<void> {
  await requestJson(pathOf(item), { method: 'DELETE', headers: { 'if-match': `"${item.modRevision}"` } });
  chosen.value = [];
}

export function valueView(): VNode {
  const newest = chosen.value[0];
  const item = chosen.value[version.value];
  if (newest === undefined || item === undefined)
    return h(
      'div',
      null,
      h('p', { class: 'hint' }, 'Choose a key.'),
      h('p', { role: 'alert' }, visible(trouble.value)),
    );
  const isNewest = version.value === 0;
  return h(
    'div',
    { class: 'value' },
    h('h2', null, visible(item.key)),
    h(
      'p',
      { class: 'hint' },
      `revision ${item.modRevision}, version ${item.version}, ${showLease(item)}`,
      isNewest ? '' : '. This is not the newest version.',
    ),
    isOutdated.value
      ? h(
          'p',
          { class: 'notice' },
          'This key has changed. ',
          h('button', { onClick: () => void reload(newest) }, 'Show the newest'),
        )
      : null,
    h(
      'div',
      { class: 'bar' },
      h(
        'span',
        { class: 'group', role: 'group', 'aria-label': 'Show it as' },
        ...FORMS.map((name) =>
          h(
            'button',
            { class: 'chip', 'aria-pressed': form.value === name, onClick: () => (form.value = name) },
            name,
          ),
        ),
      ),
      h('button', { onClick: () => void goBack(), disabled: item.version <= 1 }, 'Older'),
      h('button', { onClick: () => version.value--, disabled: isNewest }, 'Newer'),
      h(
        'button',
        {
          'aria-pressed': isComparing.value,
          class: 'chip',
          disabled: isNewest,
          onClick: () => (isComparing.value = !isComparing.value),
        },
        'Compare with the newest',
      ),
    ),
    draft.value === null ? content(newest, item) : editor(newest),
    h('p', { role: 'alert' }, visible(trouble.value)),
    draft.value === null && isNewest ? actions(newest) : null,
  );
}

/** Loads the newest version of the key and keeps the user's draft. */
async function reload(item: Item): Promise<void> {
  const mine = draft.value;
  await choose(item);
  draft.value = mine;
}

function textOf({ value = '', encoding }: Item): string {
  return encoding === 'base64' ? atob(value) : value;
}

function content(newest: Item, item: Item): VNode {
  if (isComparing.value && item !== newest)
    return h(
      'pre',
      { class: 'compared' },
      ...compareLines(textOf(item), textOf(newest)).map(({ text, kind }) =>
        h('div', { class: kind }, `${kind === 'same' ? ' ' : kind === 'added' ? '+' : '-'} ${visible(text)}`),
      ),
    );
  const text = shownAs(item);
  const isCut = text.length > SHOWN_CHARACTERS && !isWhole.value;
  return h(
    'div',
    null,
    h('pre', { tabIndex: 0 }, isCut ? text.slice(0, SHOWN_CHARACTERS) : text),
    isCut
      ? h('button', { onClick: () => (isWhole.value = true) }, `Show all ${plural(text.length, 'character')}`)
      : null,
  );
}

function shownAs(item: Item): string {
  const text = textOf(item);
  const lines = (shown: string): string => shown.split('\n').map(visible).join('\n');
  if (form.value === 'Text') return lines(text);
  if (form.value === 'Bytes') {
    const bytes =
      item.encoding === 'base64'
        ? Uint8Array.from(text, (each) => each.charCodeAt(0))
        : new TextEncoder().encode(text);
    return [...bytes]
      .map((byte, at) => `${byte.toString(16).padStart(2, '0')}${at % 16 === 15 ? '\n' : ' '}`)
      .join('');
  }
  try {
    return lines(JSON.stringify(JSON.parse(text), null, 2));
  } catch {
    return 'This is not JSON.';
  }
}

function editor(item: Item): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    void write(item, item, draft.value ?? '').then(async (isDone) => {
      if (isDone) await choose(item);
    });
  };
  return h(
    'form',
    { onSubmit },
    h('textarea', {
      'aria-label': 'New value',
      rows: 12,
      value: draft.value ?? '',
      onInput: ({ currentTarget }: { readonly currentTarget: HTMLTextAreaElement }) =>
        (draft.value = currentTarget.value),
    }),
    h(
      'div',
      { class: 'bar' },
      h('button', null, 'Save'),
      h('button', { type: 'button', onClick: () => (draft.value = null) }, 'Cancel'),
    ),
  );
}

function actions(item: Item): VNode {
  const isText = item.encoding !== 'base64';
  return h(
    'div',
    { class: 'bar' },
    h(
      'button',
      {
        disabled: !isText,
        title: isText ? '' : 'Only text can be edited here',
        onClick: () => (draft.value = textOf(item)),
      },
      'Edit',
    ),
    h(
      'details',
      { class: 'grave' },
      h('summary', null, 'Delete…'),
      h(
        'button',
        {
          class: 'alarm',
          onClick: () => void remove(item).catch((error: unknown) => (trouble.value = messageOf(error))),
        },
        `Delete ${visible(item.key)}`,
      ),
    ),
  );
}
