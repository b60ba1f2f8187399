import { clip, plural } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { headOf, type Bytes } from '../keys/bytes.ts';
import { h } from '../element.ts';
import { escaped, keyText } from '../keys/escapes.ts';
import { keyHref } from '../keys/keys-route.ts';
import { outage } from '../poller.ts';
import { hrefOf } from '../router.ts';
import { shown } from '../state.ts';
import { timeSpan } from '../time-span.ts';
import { badge } from '../ui/index.ts';
import type { Lifetime, UnreadQueue } from './lease-reader.ts';
import type { Queue, StoredKey } from './locks.ts';

export const WHY_UNREAD: Readonly<Record<UnreadQueue['why'], string>> = {
  rights: 'You may not read its whole queue.',
  size: 'Too much is stored under its name to tell who holds it.',
};

export function leaseLink(lease: number): VNode {
  return h('a', { class: 'lease-id', href: hrefOf('leases', { lease: String(lease) }) }, String(lease));
}

export function lockLink(name: Bytes): VNode {
  return h('a', { href: hrefOf('leases', { lock: keyText(name) }) }, nameOf(name));
}

/** A key or the name of a lock, short enough for a cell. */
export function nameOf(name: Bytes): string {
  return name === '' ? '""' : clip(keyText(name), 120);
}

export function keyLink(key: Bytes): VNode {
  return h('a', { class: 'mono', href: keyHref(key) }, nameOf(key));
}

export function backLink(): VNode {
  return h('div', null, h('a', { href: hrefOf('leases') }, '← All leases and locks'));
}

/** The value that a holder or waiter has published, such as a candidate's address. */
export function publishedValue({ value }: StoredKey): string {
  return clip(escaped(headOf(value, 256), 'name'), 60);
}

export function kindOf({ permits, holders }: Queue): string {
  if (holders.length === 0) return 'Free';
  if (permits !== null) return `Semaphore, ${holders.length} of ${plural(permits, 'permit')} taken`;
  return holders[0]?.value === '' ? 'Lock' : 'Election, or lock with a value';
}

/** A countdown to a lease's expiry. It stops during an outage, because leases do not age then either. */
export function timeLeft(lifetime: Lifetime | undefined): VNode {
  if (lifetime === undefined) return badge('neutral', 'ended');
  if (outage.value !== null) return h('span', { class: 'hint' }, 'unknown');
  // Each tick of the feed renders the countdown again.
  void shown.value;
  const leftMs = Math.max(0, lifetime.endsAt - performance.now());
  return h(
    'span',
    { class: 'time-left' },
    h('progress', { max: lifetime.ttlMs, value: leftMs, 'aria-hidden': 'true' }),
    h('span', null, timeSpan(leftMs)),
  );
}
