import { visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { button, dialog, field, notice } from '../ui/index.ts';
import { change, changeMember, lastChange, members } from './member-changes.ts';

/** Null while the dialog is closed. */
const adding = signal<{ readonly replaces: string | null } | null>(null);

/** Opens the dialog that adds a node. If `replaces` is not null, the new node replaces that member. */
export function openAddDialog(replaces: string | null): void {
  lastChange.value = null;
  adding.value = { replaces };
}

export function closeAddDialog(): void {
  adding.value = null;
}

export function isAdding(): boolean {
  return adding.value !== null;
}

/** The open dialog, if any. It stays open after a refusal, so that the address can be corrected. */
export function addDialog(disabledBecause: string | null): VNode | null {
  const opened = adding.value;
  if (opened === null) return null;
  const { replaces } = opened;
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    const valueOf = fieldsOf(event);
    const address = valueOf('address').trim();
    const addition = { address, role: valueOf('role'), unstarted: valueOf('unstarted') !== '' };
    const what = `Adding ${address}`;
    const changing =
      replaces === null
        ? change(what, 'POST', 'v1/members', addition)
        : changeMember(replaces, `${what} in place of ${replaces}`, 'POST', 'v1/members', {
            address,
            replaces,
          });
    void changing.then((isDone) => {
      if (isDone && adding.value === opened) closeAddDialog();
    });
  };
  const last = lastChange.value;
  return dialog(
    { title: replaces === null ? 'Add a node' : `Replace ${visible(replaces)}?`, onClose: closeAddDialog },
    h(
      'form',
      { class: 'stack', onSubmit },
      replaces === null
        ? null
        : h(
            'p',
            null,
            `Once the new node has caught up and votes, ${visible(replaces)} is removed for good and stops.`,
          ),
      members.value.length === 1
        ? h(
            'p',
            null,
            'A single node admits no member until its flags name another node. If they do not, restart it with a --cluster list of both nodes.',
          )
        : null,
      h('p', null, 'Start the new node with an empty data directory:'),
      command('--wait-to-be-added'),
      field('Peer address of the new node', {
        name: 'address',
        required: true,
        placeholder: 'HOST:7500',
        autocomplete: 'off',
      }),
      ...(replaces === null ? additionFields() : []),
      last === null ? null : notice(last.tone, visible(last.text)),
      h(
        'div',
        { class: 'actions' },
        button('Cancel', closeAddDialog),
        button(replaces === null ? 'Add' : 'Replace', 'submit', {
          kind: replaces === null ? 'primary' : 'danger',
          disabledBecause,
        }),
      ),
    ),
  );
}

function command(flag: string): VNode {
  return h(
    'pre',
    null,
    `seaworthy-server --node-id NAME \\\n  --listen-clients HOST:7400 \\\n  --listen-peers HOST:7500 \\\n  ${flag}`,
  );
}

function additionFields(): readonly VNode[] {
  const peers = members.value.flatMap(({ peerAddress }) => peerAddress ?? []).join(',');
  return [
    field(
      'Role',
      h(
        'select',
        { name: 'role' },
        h('option', { value: 'voter' }, 'Voter, once it has caught up'),
        h('option', { value: 'learner' }, 'Learner: a copy without a vote'),
      ),
    ),
    h(
      'label',
      { class: 'bar' },
      h('input', { type: 'checkbox', name: 'unstarted' }),
      'Add it even if it is not running yet',
    ),
    h(
      'details',
      null,
      h('summary', null, 'Or let the node join by itself'),
      command(`--join ${visible(peers)}`),
    ),
  ];
}
