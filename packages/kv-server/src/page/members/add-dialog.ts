import { visible } from '@seaworthy/porcupine/page';
import { computed, signal } from '@preact/signals';
import type { VNode } from 'preact';

import { messageOf, requestJson } from '../api.ts';
import { h } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { button, dialog, field, notice } from '../ui/index.ts';
import { joinCommand, suggestedAddress } from './join-command.ts';
import { change, changeMember, lastChange, members } from './member-changes.ts';

/** Null while the dialog is closed. */
const adding = signal<{ readonly replaces: string | null } | null>(null);
/** Null until the user types an address. */
const typed = signal<string | null>(null);
const address = computed(() => typed.value ?? suggestedAddress(members.value));
/** The flags that the new node must share with the others, or why they are not known yet. */
const sharedFlags = signal<readonly (readonly string[])[] | string>('');

/** Opens the dialog that adds a node. If `replaces` is not null, the new node replaces that member. */
export function openAddDialog(replaces: string | null): void {
  lastChange.value = null;
  typed.value = null;
  sharedFlags.value = 'Reading the flags of the cluster…';
  adding.value = { replaces };
  requestJson<{ readonly flags: readonly (readonly string[])[] }>('v1/join-flags').then(
    ({ flags }) => (sharedFlags.value = flags),
    (error: unknown) => (sharedFlags.value = `The flags of the cluster cannot be read: ${messageOf(error)}.`),
  );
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
    // Keep the address, because the suggestion moves on once the node is a member.
    const given = (typed.value = address.value.trim());
    const addition = { address: given, role: valueOf('role'), unstarted: valueOf('unstarted') !== '' };
    const what = `Adding ${given}`;
    const changing =
      replaces === null
        ? change(what, 'POST', 'v1/members', addition)
        : changeMember(replaces, `${what} in place of ${replaces}`, 'POST', 'v1/members', {
            address: given,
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
            'A single node admits no member until its flags name another node. If they do not, restart it with a --cluster list of both nodes. Under seaworthy-server up, press a in its terminal instead.',
          )
        : null,
      field('Peer address of the new node', {
        name: 'address',
        required: true,
        placeholder: 'HOST:7500',
        autocomplete: 'off',
        value: address.value,
        onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) =>
          (typed.value = currentTarget.value),
      }),
      h('p', null, 'Start the new node with an empty data directory:'),
      command('--wait-to-be-added'),
      filesHint(),
      ...(replaces === null ? additionFields() : []),
      last === null ? null : notice(last.tone, visible(last.text)),
      h(
        'div',
        { class: 'actions' },
        // Closing the dialog does not take back a change that is under way.
        button(last?.tone === 'info' ? 'Close' : 'Cancel', closeAddDialog),
        button(replaces === null ? 'Add' : 'Replace', 'submit', {
          kind: replaces === null ? 'primary' : 'danger',
          disabledBecause,
        }),
      ),
    ),
  );
}

function command(...how: readonly string[]): VNode {
  const flags = sharedFlags.value;
  if (typeof flags === 'string') return h('p', { class: 'hint' }, visible(flags));
  const lines = joinCommand(members.value, address.value, [...flags, how]).split('\n');
  return h('pre', null, lines.map(visible).join('\n'));
}

function filesHint(): VNode | null {
  const flags = sharedFlags.value;
  if (typeof flags === 'string' || !flags.some(([flag = '']) => /-(?:file|dir)$/.test(flag))) return null;
  const text =
    'The paths are those of this page’s server. Another machine needs a copy of the secret and, with TLS, its own certificate.';
  return h('p', { class: 'hint' }, text);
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
    h('details', null, h('summary', null, 'Or let the node join by itself'), command('--join', peers)),
  ];
}
