import { count, plural, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { covers } from '../access/permissions.ts';
import { h, type Child } from '../element.ts';
import { size } from '../format.ts';
import { hrefOf } from '../router.ts';
import { button, card, emptyState, notice, table } from '../ui/index.ts';
import type { Bytes } from './bytes.ts';
import type { KeyCount } from './counts.ts';
import { deletePrefixButton, deletionNotice } from './delete-prefix.ts';
import { FIRST_PAGE, folderOf, goTo, hrefWith, keysRoute, NO_KEY, type KeysRoute } from './keys-route.ts';
import { counts, listFailure, listPage, totalOf, type ListPage } from './list-state.ts';
import { rangeOf, type Row } from './listing.ts';
import { nameText } from './marked-text.ts';
import { allowed, whyNoWrites } from './rights.ts';
import { searchField } from './search-field.ts';

const ROW_NAME_BYTES = 80;
const MAX_CRUMBS = 8;

/**
 * The page that was shown when the mouse moved over the list. Its rows keep their places meanwhile, so that a click
 * hits the row that the user aimed at.
 */
const held = signal<ListPage | null>(null);

export function leaseLink(lease: number, text = String(lease)): VNode {
  return h('a', { href: hrefOf('leases', { lease: String(lease) }), 'aria-label': `Lease ${lease}` }, text);
}

function prefixLink(prefix: Bytes, text: Child, properties: object = {}): VNode {
  return h('a', { href: hrefWith({ prefix, ...FIRST_PAGE, ...NO_KEY }), ...properties }, text);
}

function newKeyButton(text: string, kind?: 'primary'): VNode {
  return button(text, () => goTo({ ...NO_KEY, isNew: true }), {
    disabledBecause: whyNoWrites(),
    ...(kind && { kind }),
  });
}

export function listCard(): VNode {
  const { isFlat, prefix } = keysRoute.value;
  const page = listPage.value?.request.prefix === prefix ? listPage.value : null;
  const failure = listFailure.value;
  const layout = (text: string, wanted: boolean): VNode =>
    button(text, () => goTo({ isFlat: wanted, ...FIRST_PAGE }), { isPressed: isFlat === wanted });
  const isDenied = failure?.code === 'permission_denied';
  return card(
    {
      title: 'Keys',
      class: 'keys-list',
      hint: page === null ? '' : countText(totalOf(page)),
      actions: [
        prefix === '' || !page?.rows.length ? null : deletePrefixButton(prefix),
        newKeyButton('New key'),
      ],
    },
    h(
      'div',
      { class: 'bar' },
      searchField(),
      h(
        'span',
        { class: 'group', role: 'group', 'aria-label': 'Layout' },
        layout('Folders', false),
        layout('Flat', true),
      ),
    ),
    breadcrumbs(folderOf(prefix)),
    deletionNotice(),
    failure === null || isDenied
      ? null
      : notice(
          'bad',
          `${page === null ? 'The keys cannot be read' : 'The list is out of date'}: ${visible(failure.message)}`,
        ),
    isDenied || isWhole(prefix)
      ? null
      : h('p', { class: 'hint' }, 'Only the keys that your roles let you read are listed.'),
    isDenied ? denied(prefix) : content(page),
  );
}

function isWhole(prefix: Bytes): boolean {
  return covers(allowed('read'), { from: prefix, to: rangeOf(prefix).to || null });
}

function content(page: ListPage | null): VNode | null {
  if (page === null) return listFailure.value === null ? emptyState('Reading…') : null;
  return page.rows.length === 0 ? empty(page) : rows(page);
}

function countText(known: KeyCount | null): string {
  return known === null ? '' : `${known.isRough ? 'about ' : ''}${plural(known.keys, 'key')}`;
}

function breadcrumbs(folder: Bytes): VNode | null {
  if (folder === '') return null;
  const ends = [...folder.matchAll(/\//g)].map(({ index }) => index + 1);
  const crumbs = ends
    .slice(-MAX_CRUMBS)
    .map((end, at, kept) =>
      prefixLink(folder.slice(0, end), nameText(folder.slice(kept[at - 1] ?? 0, end), 40)),
    );
  return h('nav', { class: 'breadcrumbs', 'aria-label': 'Folder' }, prefixLink('', 'All keys'), ...crumbs);
}

function denied(prefix: Bytes): VNode {
  if (allowed('read').length === 0)
    return emptyState(
      'You may not read any keys',
      'A user with the role root can give you a role that allows it.',
    );
  if (prefix === '')
    return emptyState('You may not list all keys', 'Search for a prefix that your roles let you read.');
  return emptyState(
    'You may not read these keys',
    undefined,
    prefixLink('', 'List the keys that you may read', { class: 'button' }),
  );
}

function empty({ request: { prefix } }: ListPage): VNode {
  if (!isWhole(prefix)) return emptyState('No keys to show');
  if (prefix === '')
    return emptyState(
      'Nothing stored yet',
      'Keys appear here as soon as a client writes them.',
      newKeyButton('Write the first key', 'primary'),
    );
  return emptyState('No key has this prefix', 'The search matches the beginning of a key, and case matters.');
}

function rows(page: ListPage): VNode {
  const layout = held.value?.request === page.request ? held.value : page;
  const current = new Map(page.rows.map((row) => [row.name, row]));
  const hasMoved = layout.rows.length !== current.size || layout.rows.some(({ name }) => !current.has(name));
  const { prefix, from, before, isFlat } = page.request;
  const nameCell = ({ name, item }: Row): VNode => {
    const rest = name.slice(folderOf(prefix).length);
    const text = rest === '' ? h('i', null, 'empty name') : nameText(rest, ROW_NAME_BYTES);
    if (item === null) return prefixLink(name, text, { class: 'folder' });
    return h('a', { href: hrefWith({ ...NO_KEY, key: name }) }, text);
  };
  const sizeCell = ({ name, item }: Row): Child => {
    if (item === null) return countText(counts.of(name, page.revision)) || '…';
    const bytes = page.sizes.get(name) ?? layout.sizes.get(name);
    return bytes === undefined ? '…' : size(bytes);
  };
  return h(
    'div',
    { class: 'keys-page' },
    h(
      'div',
      {
        // Each page gets a new element, so that it starts out scrolled to the top.
        key: JSON.stringify([prefix, from, before, isFlat]),
        class: 'keys-rows',
        onPointerMove: ({ pointerType }: PointerEvent) =>
          (held.value = pointerType === 'mouse' ? layout : null),
        onPointerLeave: () => (held.value = null),
      },
      table<Row>({
        label: 'Keys and folders',
        rows: layout.rows.map((row) => current.get(row.name) ?? row),
        keyOf: ({ name }) => name,
        isCurrent: ({ name, item }) => item !== null && name === keysRoute.value.key,
        columns: [
          { name: 'Name', cell: nameCell },
          { name: 'Size', kind: 'number', cell: sizeCell },
          {
            name: 'Revision',
            kind: 'number',
            cell: ({ item }) => (item === null ? '' : count(item.modRevision)),
          },
          { name: 'Lease', kind: 'number', cell: ({ item }) => (item?.lease ? leaseLink(item.lease) : '') },
        ],
      }),
    ),
    pager(page, hasMoved),
  );
}

function pager({ rows: all, hasPrevious, next, revision }: ListPage, hasMoved: boolean): VNode {
  const [first] = all;
  // The rows are read after the revision, and so may be newer.
  const newest = Math.max(revision, ...all.map(({ item }) => item?.modRevision ?? 0));
  const step = (text: string, change: Partial<KeysRoute>, isPossible: boolean): VNode => {
    const act = (): void => {
      goTo({ ...FIRST_PAGE, ...change });
      window.scrollTo(0, 0);
    };
    return button(text, act, {
      disabledBecause: isPossible ? null : 'There are no more keys in this direction',
    });
  };
  return h(
    'div',
    { class: 'bar keys-pager' },
    h('p', { class: 'hint' }, hasMoved ? 'Held still under the mouse' : `At revision ${count(newest)}`),
    !hasPrevious && next === null
      ? null
      : h(
          'nav',
          { class: 'group', 'aria-label': 'Pages' },
          step('First', {}, hasPrevious),
          step('Previous', { before: first?.name ?? '' }, hasPrevious),
          step('Next', { from: next ?? '' }, next !== null),
          step('Last', { before: '' }, next !== null),
        ),
  );
}
