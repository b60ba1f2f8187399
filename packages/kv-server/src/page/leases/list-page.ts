import { count, plural } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { ago } from '../format.ts';
import { whyUnavailable } from '../poller.ts';
import { navigate } from '../router.ts';
import { timeSpan } from '../time-span.ts';
import { button, card, emptyState, table } from '../ui/index.ts';
import { Paging } from '../ui/paging.ts';
import { keyLink, kindOf, leaseLink, lockLink, publishedValue, timeLeft, WHY_UNREAD } from './cells.ts';
import {
  BATCH,
  type KeysByLease,
  type LeaseReader,
  type Lifetime,
  type Survey,
  type UnreadQueue,
} from './lease-reader.ts';
import type { LockSearch } from './lock-search.ts';
import type { Queue, StoredKey } from './locks.ts';

export interface ListControls {
  readonly search: LockSearch;
  readonly onSearch: (ids: readonly number[]) => void;
  readonly onRefresh: () => void;
}

interface Listing extends ListControls {
  readonly survey: Survey;
  readonly seesAllKeys: boolean;
  readonly lockCount: number;
  readonly queues: readonly (Queue | UnreadQueue)[];
  readonly leases: readonly number[];
  readonly keys: KeysByLease;
  readonly lifetimes: ReadonlyMap<number, Lifetime>;
}

const lockPaging = new Paging('locks', 10);
const leasePaging = new Paging('leases', 15);
/** The most holders or waiters that a row lists individually. */
const NAMED = 3;
/** If the list is older than this, the page shows its age. */
const FRESH_MS = 5_000;

function lookup(parameter: string, label: string): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    navigate('leases', { [parameter]: fieldsOf(event)(parameter) });
  };
  const input = { name: parameter, required: true, placeholder: label, 'aria-label': label };
  return h(
    'form',
    { class: 'bar', onSubmit },
    h('input', { ...input, class: 'search', autocomplete: 'off', spellcheck: false }),
    button('Open', 'submit', { label: `Open ${parameter}` }),
  );
}

function leaseLinks(entries: readonly StoredKey[]): Child {
  if (entries.length === 0) return h('span', { class: 'hint' }, 'nobody');
  const links = entries
    .slice(0, NAMED)
    .flatMap(({ lease }, index) => [index > 0 ? ', ' : '', leaseLink(lease)]);
  return h(
    'span',
    null,
    entries.length === 1 ? 'lease ' : 'leases ',
    ...links,
    entries.length > NAMED ? ` and ${count(entries.length - NAMED)} more` : null,
  );
}

function twoLines(first: Child, second: string | null): VNode {
  return h('div', null, first, second === null ? null : h('p', { class: 'hint second-line' }, second));
}

function searchNote({ survey, seesAllKeys, search, onSearch }: Listing): VNode | null {
  const note = (...children: readonly Child[]): VNode => h('div', { class: 'bar footnote' }, ...children);
  const hint = (text: string): VNode => h('p', { class: 'hint' }, text);
  if (!seesAllKeys) {
    const more = survey.isPartial ? ' They are too many to search them all: open a lock by its name.' : '';
    return note(hint(`You see the locks among the keys that you may read.${more}`));
  }
  if (!survey.isPartial) return null;
  const progress = search.progress.value;
  if (progress !== null && progress.done < progress.total)
    return note(hint(`Searching: ${count(progress.done)} of ${plural(progress.total, 'lease')}…`));
  return note(
    hint(
      progress === null
        ? `Only ${count(BATCH)} of the leases were searched for locks.`
        : `All ${plural(progress.total, 'lease')} were searched. Locks taken since may be missing.`,
    ),
    button('Search all leases', () => onSearch(survey.ids), { disabledBecause: whyUnavailable() }),
  );
}

function locksCard(listing: Listing): VNode {
  const { queues, lockCount, lifetimes, survey, seesAllKeys } = listing;
  const ofHolder =
    (cell: (holder: StoredKey) => Child) =>
    (queue: Queue | UnreadQueue): Child =>
      'why' in queue || queue.permits !== null || queue.holders[0] === undefined
        ? null
        : cell(queue.holders[0]);
  const valueOf = ofHolder((holder) => publishedValue(holder) || null) as (queue: Queue) => string | null;
  return card(
    {
      title: 'Locks',
      hint: lockCount === 0 ? null : count(lockCount),
      actions: [lookup('lock', 'Name of a lock')],
      class: 'lease-card',
    },
    queues.length === 0
      ? emptyState(
          survey.isPartial || !seesAllKeys ? 'No lock was found' : 'No lock is held',
          'Locks, elections and semaphores appear here while a client holds them, also through etcd’s API.',
          h('code', null, 'seaworthy lock NAME'),
        )
      : table({
          label: 'Locks',
          rows: queues,
          keyOf: ({ name }) => name,
          columns: [
            {
              name: 'Name',
              cell: (queue) => twoLines(lockLink(queue.name), 'why' in queue ? null : kindOf(queue)),
            },
            {
              name: 'Held by',
              cell: (queue) =>
                'why' in queue ? WHY_UNREAD[queue.why] : twoLines(leaseLinks(queue.holders), valueOf(queue)),
            },
            { name: 'Waiting', cell: (queue) => ('why' in queue ? null : leaseLinks(queue.waiters)) },
            {
              name: 'Fencing token',
              kind: 'number',
              isOptional: true,
              cell: ofHolder(({ createRevision }) => createRevision),
            },
            {
              name: 'Time left',
              kind: 'number',
              isOptional: true,
              cell: ofHolder(({ lease }) => timeLeft(lifetimes.get(lease))),
            },
          ],
        }),
    lockPaging.controls(lockCount, 'locks'),
    searchNote(listing),
  );
}

function leasesCard({ survey, leases, keys, lifetimes, seesAllKeys, onRefresh }: Listing): VNode {
  const keysCell = (lease: number): Child => {
    const { 0: first, length } = keys.get(lease) ?? [];
    if (first === undefined)
      return h('span', { class: 'hint' }, seesAllKeys ? 'none' : 'none that you may read');
    const more = length > 1 ? h('span', { class: 'hint' }, ` and ${count(length - 1)} more`) : null;
    return h('span', null, keyLink(first), more);
  };
  const ttlCell = (lease: number): Child => {
    const ttlMs = lifetimes.get(lease)?.ttlMs;
    return ttlMs === undefined ? null : timeSpan(ttlMs);
  };
  const ageMs = performance.now() - survey.at;
  const age = ageMs < FRESH_MS ? '' : `, listed ${ago(ageMs)} ago`;
  return card(
    {
      title: 'Leases',
      hint: survey.ids.length === 0 ? null : `${count(survey.ids.length)}${age}`,
      actions: [
        survey.isPartial ? button('Refresh', onRefresh, { disabledBecause: whyUnavailable() }) : null,
        lookup('lease', 'ID of a lease'),
      ],
      class: 'lease-card lease-list',
    },
    leases.length === 0
      ? emptyState(
          'There are no leases',
          'A lease deletes its keys when its owner stops renewing it.',
          h('code', null, 'seaworthy lease grant 30s'),
        )
      : table({
          label: 'Leases',
          rows: leases,
          keyOf: String,
          columns: [
            { name: 'ID', cell: leaseLink },
            { name: 'Keys', cell: keysCell },
            { name: 'Time to live', kind: 'number', isOptional: true, cell: ttlCell },
            { name: 'Time left', kind: 'number', cell: (lease) => timeLeft(lifetimes.get(lease)) },
          ],
        }),
    leasePaging.controls(survey.ids.length, 'leases'),
  );
}

/** Reads the visible pages of locks and leases, and returns the function that renders them. */
export async function readListPage(reader: LeaseReader, controls: ListControls): Promise<() => VNode> {
  const survey = await reader.survey();
  const names = [...new Set([...survey.lockNames, ...controls.search.names])].sort();
  const leases = leasePaging.rowsOf(survey.ids);
  const [queues, keys] = await Promise.all([
    Promise.all(lockPaging.rowsOf(names).map((name) => reader.queue(name))),
    reader.keys(leases),
  ]);
  const holders = queues.flatMap((queue) => ('why' in queue ? [] : queue.holders.slice(0, 1)));
  for (const queue of queues)
    if ('holders' in queue && queue.holders.length === 0) controls.search.names.delete(queue.name);
  const lifetimes = await reader.lifetimes([...leases, ...holders.map(({ lease }) => lease)]);
  const { seesAllKeys } = reader;
  const listing = {
    ...controls,
    survey,
    seesAllKeys,
    lockCount: names.length,
    queues,
    leases,
    keys,
    lifetimes,
  };
  return () => h('div', { class: 'stack' }, locksCard(listing), leasesCard(listing));
}
