import { count, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import type { Bytes } from '../keys/bytes.ts';
import { h, type Child } from '../element.ts';
import { timeSpan } from '../time-span.ts';
import { badge, card, emptyState, table } from '../ui/index.ts';
import { Paging } from '../ui/paging.ts';
import { keyLink, lockLink, timeLeft, WHY_UNREAD } from './cells.ts';
import { etcdctlId, leasesMeantBy } from './lease-id.ts';
import { lockNamesIn, type LeaseReader, type UnreadQueue } from './lease-reader.ts';
import type { Queue } from './locks.ts';
import { revokeButton } from './revoke.ts';

const MOST_LOCKS = 10;
const paging = new Paging('page', 50);

function placeIn(queue: Queue | UnreadQueue, id: number): Child {
  if ('why' in queue) return WHY_UNREAD[queue.why];
  if (queue.holders.some(({ lease }) => lease === id)) return badge('good', 'holds');
  const place = queue.waiters.findIndex(({ lease }) => lease === id) + 1;
  return place === 0 ? null : badge('neutral', `waits #${count(place)} of ${count(queue.waiters.length)}`);
}

function keysCard(keys: readonly Bytes[], seesAllKeys: boolean): VNode {
  const hint = seesAllKeys ? 'deleted when the lease ends' : 'that you may read; the lease may have others';
  if (keys.length === 0)
    return card(
      { title: 'Keys' },
      emptyState(seesAllKeys ? 'This lease has no keys' : 'No key of this lease that you may read was found'),
    );
  return card(
    { title: 'Keys', hint: `${count(keys.length)}, ${hint}` },
    h('ul', { class: 'lease-keys' }, ...paging.rowsOf(keys).map((key) => h('li', { key }, keyLink(key)))),
    paging.controls(keys.length, 'keys'),
  );
}

/** Reads the lease that `given` names, and returns the function that renders it. */
export async function readLeasePage(
  reader: LeaseReader,
  given: string,
  onChange: () => void,
): Promise<() => VNode> {
  const meant = leasesMeantBy(given);
  const [found] = await reader.lifetimes(meant);
  if (found === undefined) {
    const why =
      meant.length === 0
        ? 'An ID is a decimal number, or a hexadecimal one as etcdctl prints it.'
        : 'It has expired, was revoked, or never existed.';
    return () => h('div', { class: 'card' }, emptyState(`There is no lease ${visible(given)}`, why));
  }
  const [id, lifetime] = found;
  const [byLease, etcdId] = await Promise.all([reader.keys([id]), reader.etcdId(id)]);
  const keys = byLease.get(id) ?? [];
  const names = lockNamesIn(new Map([[id, keys]]));
  const queues = await Promise.all(names.slice(0, MOST_LOCKS).map((name) => reader.queue(name)));
  const fact = (name: string, value: Child): VNode =>
    h('div', null, h('dt', null, name), h('dd', null, value));
  return () =>
    h(
      'div',
      { class: 'stack' },
      card(
        { title: `Lease ${id}`, actions: [revokeButton(id, keys, onChange)] },
        h(
          'dl',
          { class: 'lease-facts' },
          fact('Time left', timeLeft(lifetime)),
          fact('Time to live', timeSpan(lifetime.ttlMs)),
          fact('ID in etcdctl', h('span', { class: 'mono' }, etcdctlId(etcdId))),
          etcdId === BigInt(id)
            ? null
            : fact('ID in etcd’s API', h('span', { class: 'mono' }, String(etcdId))),
        ),
      ),
      queues.length === 0
        ? null
        : card(
            {
              title: 'Locks',
              hint: names.length > MOST_LOCKS ? `${MOST_LOCKS} of ${count(names.length)}` : null,
            },
            table({
              label: 'Locks of this lease',
              rows: queues,
              keyOf: ({ name }) => name,
              columns: [
                { name: 'Name', cell: ({ name }) => lockLink(name) },
                { name: 'This lease', cell: (queue) => placeIn(queue, id) },
              ],
            }),
          ),
      keysCard(keys, reader.seesAllKeys),
    );
}
