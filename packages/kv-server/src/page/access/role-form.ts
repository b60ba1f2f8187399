import { visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { button } from '../ui/index.ts';
import { post, readList } from './changes.ts';
import { choice, nameField, type Form } from './form-dialog.ts';
import { draftOf, permissionFrom, type PermissionDraft } from './permission-draft.ts';
import type { Access, Role } from './permissions.ts';

export const ACCESS_WORDS: Readonly<Record<Access, string>> = {
  read: 'Read',
  write: 'Write',
  readwrite: 'Read and write',
};
const SCOPE_WORDS = { prefix: 'Prefix', key: 'One key', range: 'Range', all: 'All keys' };
const BLANK: PermissionDraft = { access: 'read', scope: 'prefix', first: '', to: '', keyEncoding: 'utf8' };

function row(draft: PermissionDraft, number: number, set: (next: PermissionDraft | null) => void): VNode {
  const bound = (name: keyof PermissionDraft, label: string): Readonly<Record<string, unknown>> => ({
    value: draft[name],
    'aria-label': `${label} of permission ${number}`,
    onInput: (event: Event) => set({ ...draft, [name]: (event.currentTarget as HTMLInputElement).value }),
  });
  const input = (name: 'first' | 'to', label: string, placeholder: string): VNode =>
    h('input', {
      ...bound(name, label),
      placeholder,
      class: 'input mono',
      autocomplete: 'off',
      spellcheck: false,
    });
  const { scope, keyEncoding } = draft;
  return h(
    'div',
    { class: 'permission-row' },
    choice(Object.entries(ACCESS_WORDS), bound('access', 'Access')),
    choice(Object.entries(SCOPE_WORDS), bound('scope', 'Scope')),
    h(
      'div',
      { class: 'permission-keys' },
      scope === 'all'
        ? null
        : input('first', 'Key', { prefix: 'app/', key: 'app/port', range: 'from' }[scope]),
      scope === 'range' ? h('span', { class: 'hint' }, 'up\u00a0to') : null,
      scope === 'range' ? input('to', 'End', 'excluded') : null,
      scope !== 'all' && keyEncoding === 'base64' ? h('span', { class: 'hint' }, 'base64') : null,
    ),
    button('Remove', () => set(null), { kind: 'quiet', label: `Remove permission ${number}` }),
  );
}

/** The form that edits a role, or creates a role if `before` is null. */
export function roleForm(before: Role | null): Form {
  const drafts = signal(before?.permissions.map(draftOf) ?? [BLANK]);
  const setter = (index: number) => (next: PermissionDraft | null) => {
    drafts.value = drafts.value.flatMap((each, at) => (at === index ? (next ?? []) : each));
  };
  /**
   * The permissions as this form last saw them. The API replaces all permissions at once, so the form warns before it
   * overwrites a change by another administrator.
   */
  let known = JSON.stringify(before?.permissions);
  return {
    title: before === null ? 'New role' : `Edit the role ${visible(before.name)}`,
    action: before === null ? 'Create role' : 'Save',
    fields: () => [
      before === null ? nameField() : null,
      h(
        'fieldset',
        { class: 'permissions' },
        h('legend', null, 'Permissions'),
        ...drafts.value.map((draft, index) => row(draft, index + 1, setter(index))),
        h(
          'div',
          null,
          button('Add a permission', () => (drafts.value = [...drafts.value, BLANK])),
        ),
      ),
    ],
    submit: async (text) => {
      const permissions = drafts.value.map(permissionFrom);
      if (before === null) {
        await post('v1/roles', { name: text('name'), permissions, when: 'new' });
        return `Created the role ${text('name')}.`;
      }
      const now = (await readList('roles')).find(({ name }) => name === before.name);
      if (now !== undefined && JSON.stringify(now.permissions) !== known) {
        known = JSON.stringify(now.permissions);
        throw new Error(
          'somebody has changed this role meanwhile. Cancel to see that, or save again to overwrite it',
        );
      }
      await post('v1/roles', { name: before.name, permissions, when: 'there' });
      return `Saved the role ${before.name}.`;
    },
  };
}
