import { count, plural, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';
import { ago, size } from '../format.ts';
import { refresh } from '../poll.ts';
import { askToConfirm, button, emptyState, notice } from '../ui/index.ts';
import { askToDelete, attempt, mistakeNotice } from './attempt.ts';
import { arrayOf, decode, type Bytes } from './bytes.ts';
import { draftOf } from './draft.ts';
import { edits, isEditing, setEdit } from './editor-state.ts';
import { editor } from './editor.ts';
import {
  keyFailure,
  leaseLeftMs,
  openKey,
  pastFailure,
  pastItem,
  showNewest,
  type OpenKey,
} from './key-state.ts';
import { folderOf, goTo, hrefWith, keysRoute, NO_KEY } from './keys-route.ts';
import { leaseLink } from './list-card.ts';
import { nameText } from './marked-text.ts';
import { isStale } from './poll-keys.ts';
import { may, whyNoWrites } from './rights.ts';
import { Reader, remove, replace, type Item } from './store.ts';
import { comparison, formButtons, valueText } from './value-text.ts';
import { revisionAfter } from './versions.ts';

const isComparing = signal(false);

/**
 * On a narrow screen, the key's card replaces the list, so this moves the focus and the scroll position to the card.
 */
function reveal(section: HTMLElement | null): void {
  queueMicrotask(() => {
    if (section === null || document.querySelector('.keys-list')?.checkVisibility() !== false) return;
    section.focus({ preventScroll: true });
    window.scrollTo(0, 0);
  });
}

export function keyCard(key: Bytes): VNode {
  const open = openKey.value?.key === key ? openKey.value : null;
  const failure = keyFailure.value;
  return h(
    'section',
    { key, class: 'card key-card', 'aria-label': 'Selected key', tabIndex: -1, ref: reveal },
    h('a', { class: 'back-to-list', href: hrefWith(NO_KEY) }, '‹ Back to the list'),
    h('h2', null, nameText(key, 400)),
    failure === null ? null : notice('bad', `The key cannot be read: ${visible(failure.message)}`),
    ...(!may('read', key)
      ? [emptyState('You may not read this key', 'None of your roles allows it.')]
      : open === null
        ? [failure === null ? emptyState('Reading…') : null]
        : content(open)),
  );
}

function content(open: OpenKey): readonly Child[] {
  const { key, newest, isOutdated } = open;
  const { revision } = keysRoute.value;
  const outdated = isOutdated
    ? notice(
        'warn',
        'This key has changed.',
        button('Show the newest', () => attempt(showNewest)),
      )
    : null;
  const edit = revision === null ? edits.value.get(key) : undefined;
  if (edit !== undefined) return [newest && facts(newest, true), outdated, editor(open, edit)];
  const toNewest = h('a', { href: hrefWith({ revision: null }) }, 'Go to the newest');
  const failure = pastFailure.value;
  if (failure?.code === 'compacted')
    return [emptyState('This version is no longer kept', 'The store has compacted its history.', toNewest)];
  if (failure !== null)
    return [emptyState('This version cannot be read', visible(failure.message), toNewest)];
  if (revision !== null && pastItem.value === null)
    return [emptyState(`The key did not exist at revision ${count(revision)}`, undefined, toNewest)];
  const item = pastItem.value ?? newest;
  if (item === null) return [missing(open)];
  const isNewest = item.modRevision === newest?.modRevision;
  return [
    facts(item, isNewest),
    outdated,
    h(
      'div',
      { class: 'bar' },
      formButtons(item),
      versionButtons(item, newest),
      h(
        'div',
        { class: 'actions bar-end' },
        button('Download', () => download(item)),
        ...actions(item, newest),
      ),
    ),
    isNewest
      ? null
      : notice(
          'info',
          newest === null ? 'The key was deleted after this version. ' : 'This is an older version. ',
          toNewest,
        ),
    mistakeNotice(),
    isComparing.value && newest !== null && !isNewest ? comparison(item, newest) : valueText(item),
  ];
}

function missing({ lastRevision }: OpenKey): VNode {
  if (lastRevision === null)
    return emptyState('There is no such key', 'It appears here if a client writes it.');
  const link = h('a', { class: 'button', href: hrefWith({ revision: lastRevision }) }, 'Show its last value');
  return emptyState('This key was deleted', undefined, link);
}

function facts({ value, modRevision, createRevision, version, lease }: Item, isNewest: boolean): VNode {
  const fact = (name: string, ...text: readonly Child[]): VNode =>
    h('div', null, h('dt', null, name), h('dd', null, ...text));
  const leftMs = isNewest ? leaseLeftMs.value : null;
  return h(
    'dl',
    { class: 'key-facts' },
    fact('Size', h('span', { title: plural(value.length, 'byte') }, size(value.length))),
    fact('Revision', count(modRevision)),
    fact('Version', count(version)),
    h(
      'div',
      { class: 'wide-only' },
      h('dt', null, 'Created'),
      h('dd', null, `revision ${count(createRevision)}`),
    ),
    lease === 0
      ? fact('Lease', 'none')
      : fact('Lease', leaseLink(lease), leftMs === null ? '' : ` (${ago(leftMs)} left)`),
  );
}

function versionButtons(item: Item, newest: Item | null): VNode {
  const reader = (): Reader => new Reader(null, isStale.value);
  const show = (revision: number | null): void => {
    if (keysRoute.value.key === item.key) goTo({ revision });
  };
  const newer = async (): Promise<void> => show(await revisionAfter(reader(), item, newest));
  const isNewest = item.modRevision === newest?.modRevision;
  return h(
    'span',
    { class: 'group', role: 'group', 'aria-label': 'Versions' },
    button('Older', () => show(item.modRevision - 1), {
      disabledBecause: item.version > 1 ? null : 'This is the first version',
    }),
    button('Newer', () => attempt(newer), {
      disabledBecause: isNewest ? 'This is the newest version' : null,
    }),
    isNewest || newest === null
      ? null
      : button('Compare', () => (isComparing.value = !isComparing.value), {
          isPressed: isComparing.value,
          label: 'Compare with the newest',
        }),
  );
}

function actions(item: Item, newest: Item | null): readonly VNode[] {
  const disabledBecause = whyNoWrites(item.key);
  if (item.modRevision !== newest?.modRevision)
    return [button('Restore…', () => attempt(() => restore(item, newest)), { disabledBecause })];
  const edit = (): void => {
    if (!isEditing(item.key)) setEdit(item.key, { base: item, draft: draftOf(item.value) });
    goTo({ revision: null });
  };
  return [
    button('Edit', edit, { disabledBecause }),
    button('Delete…', () => attempt(() => confirmAndRemove(item)), { kind: 'danger', disabledBecause }),
  ];
}

async function confirmAndRemove(item: Item): Promise<void> {
  if (!(await askToDelete(item.key))) return;
  const isDone = await remove(item);
  await showNewest();
  refresh();
  if (!isDone) throw new Error('Another client has changed this key, so it was not deleted.');
}

async function restore(item: Item, newest: Item | null): Promise<void> {
  const lease = newest?.lease
    ? ` It keeps lease ${newest.lease}.`
    : item.lease
      ? ' It will have no lease.'
      : '';
  const text = h(
    'p',
    null,
    nameText(item.key),
    ` gets the value of revision ${count(item.modRevision)} as a new version.${lease}`,
  );
  if (!(await askToConfirm({ title: 'Restore this value?', text, action: 'Restore' }))) return;
  const revision = await replace(item.key, item.value, newest);
  await showNewest();
  refresh();
  if (revision === null) throw new Error('Another client has changed this key, so nothing was restored.');
  if (keysRoute.value.key === item.key) goTo({ revision: null });
}

function download({ key, value }: Item): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([arrayOf(value)], { type: 'application/octet-stream' }));
  link.download = decode(key.slice(folderOf(key).length, folderOf(key).length + 100)) || 'value';
  link.click();
  URL.revokeObjectURL(link.href);
}
