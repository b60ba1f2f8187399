import { count } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { bytesOf } from '../keys/keys-route.ts';
import { badge, card, emptyState, table, type Column } from '../ui/index.ts';
import { Paging } from '../ui/paging.ts';
import { keyLink, kindOf, leaseLink, nameOf, publishedValue, timeLeft, WHY_UNREAD } from './cells.ts';
import type { LeaseReader } from './lease-reader.ts';
import type { StoredKey } from './locks.ts';
import { revokeButton } from './revoke.ts';

/** A key in the lock's queue, with its place. Holders have place 0. */
type Entry = StoredKey & { readonly place: number };

const paging = new Paging('page', 50);

/** Reads the queue of a lock, and returns the function that renders it. */
export async function readLockPage(
  reader: LeaseReader,
  given: string,
  onChange: () => void,
): Promise<() => VNode> {
  const name = bytesOf(given) ?? '';
  const title = nameOf(name);
  const queue = await reader.queue(name);
  if ('why' in queue) return () => card({ title }, emptyState(WHY_UNREAD[queue.why]));
  const entries: readonly Entry[] = [
    ...queue.holders.map((each) => ({ ...each, place: 0 })),
    ...queue.waiters.map((each, index) => ({ ...each, place: index + 1 })),
  ];
  if (entries.length === 0)
    return () => card({ title }, emptyState('This lock is free', 'Nobody holds it or waits for it.'));
  const rows = paging.rowsOf(entries);
  const lifetimes = await reader.lifetimes(rows.map(({ lease }) => lease));
  const isSemaphore = queue.permits !== null;
  const hasValues = !isSemaphore && rows.some(({ value }) => value !== '');
  const columns: readonly (Column<Entry> | null)[] = [
    {
      name: 'Place',
      cell: ({ place }) =>
        place === 0 ? badge('good', 'holds') : badge('neutral', `waits #${count(place)}`),
    },
    { name: 'Lease', cell: ({ lease }) => leaseLink(lease) },
    hasValues ? { name: 'Value', cell: publishedValue, isOptional: true } : null,
    { name: 'Key', cell: ({ key }) => keyLink(key), isOptional: true },
    { name: 'Token', kind: 'number', cell: ({ createRevision }) => createRevision },
    { name: 'Time left', kind: 'number', cell: ({ lease }) => timeLeft(lifetimes.get(lease)) },
    { name: 'Actions', kind: 'actions', cell: ({ lease, key }) => revokeButton(lease, [key], onChange) },
  ];
  return () =>
    card(
      { title, hint: `${kindOf(queue)}; ${count(queue.waiters.length)} waiting`, class: 'lease-card' },
      table({
        label: 'Queue',
        rows,
        keyOf: ({ key }) => key,
        columns: columns.filter((each) => each !== null),
      }),
      paging.controls(entries.length, 'the queue'),
      h(
        'p',
        { class: 'hint footnote' },
        isSemaphore
          ? 'Tokens cannot fence a semaphore, as several are valid at once.'
          : 'The fencing token is the revision that created the key. etcd’s clients see it one higher.',
      ),
    );
}
