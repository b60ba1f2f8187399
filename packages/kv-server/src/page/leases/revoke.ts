import { count, plural } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { identity, type Identity } from '../access/identity.ts';
import { covers, intervalOfKey } from '../access/permissions.ts';
import { ApiError, messageOf } from '../api.ts';
import { requestChange } from '../check-in.ts';
import type { Bytes } from '../keys/bytes.ts';
import { h } from '../element.ts';
import { whyUnavailable } from '../poller.ts';
import { route } from '../router.ts';
import { askToConfirm, button, type Tone } from '../ui/index.ts';
import { nameOf } from './cells.ts';
import { LeaseReader, lockNamesIn } from './lease-reader.ts';

const LISTED = 8;

/** The result of the last action in this view. */
export const outcome = signal<{ readonly tone: Tone; readonly text: string } | null>(null);

function consequences(lease: number, keys: readonly Bytes[]): VNode {
  const locks = lockNamesIn(new Map([[lease, keys]])).map(nameOf);
  const named = locks.length > LISTED ? plural(locks.length, 'lock') : locks.join(', ');
  return h(
    'div',
    { class: 'stack' },
    h(
      'p',
      null,
      keys.length === 0
        ? 'The lease has no keys now. It ends at once, with any key that it gets until then.'
        : `This deletes ${plural(keys.length, 'key')}, and any that the lease gets until then:`,
    ),
    keys.length === 0
      ? null
      : h(
          'ul',
          { class: 'doomed-keys' },
          ...keys.slice(0, LISTED).map((key) => h('li', { class: 'mono' }, nameOf(key))),
          keys.length > LISTED ? h('li', { class: 'hint' }, `and ${count(keys.length - LISTED)} more`) : null,
        ),
    locks.length === 0
      ? null
      : h(
          'p',
          null,
          `Its owner loses its place in ${named}, and the next in the queue moves up. A holder may go on working until it notices.`,
        ),
  );
}

/** The number of revocations that the user has begun. */
let begun = 0;

async function revoke(lease: number, user: Identity, onChange: () => void): Promise<void> {
  outcome.value = null;
  const [turn, place] = [++begun, route.value];
  try {
    const reader = new LeaseReader(user);
    const keys = (await reader.allKeys([lease])).get(lease) ?? [];
    // If the user has moved on while the keys were read, do not ask for confirmation. A late dialog would replace the
    // dialog that the user is about to answer.
    if (turn !== begun || route.value !== place) return;
    const text = consequences(lease, keys);
    if (!(await askToConfirm({ title: `Revoke lease ${lease}?`, text, action: 'Revoke' }))) return;
    const { deleted } = await requestChange<{ deleted: number }>(`v1/leases/${lease}`, { method: 'DELETE' });
    outcome.value = {
      tone: 'good',
      text: `Revoked lease ${lease}, which deleted ${plural(deleted, 'key')}.`,
    };
  } catch (error) {
    outcome.value =
      error instanceof ApiError && error.code === 'lease_not_found'
        ? { tone: 'info', text: `Lease ${lease} had ended already.` }
        : { tone: 'bad', text: `Revoking lease ${lease}: ${messageOf(error)}.` };
  }
  onChange();
}

/** The button that revokes a lease. `keys` are the keys of the lease that are known to be visible to the user. */
export function revokeButton(lease: number, keys: readonly Bytes[], onChange: () => void): VNode | null {
  const user = identity.value;
  if (user === null) return null;
  // A user other than root must see at least one key. Otherwise, the page could not say what the revocation deletes.
  const may = user.isRoot || (keys.length > 0 && keys.every((key) => covers(user.write, intervalOfKey(key))));
  return button('Revoke…', () => void revoke(lease, user, onChange), {
    kind: 'danger',
    label: `Revoke lease ${lease}`,
    disabledBecause: may ? whyUnavailable() : 'You need the right to read and write all keys of this lease',
  });
}
