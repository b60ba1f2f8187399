import { visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { logIn, loggedInAs } from '../credentials.ts';
import { h } from '../element.ts';
import { askToConfirm, field } from '../ui/index.ts';
import { post, readList } from './changes.ts';
import { nameField, type Form } from './form-dialog.ts';
import type { Identity } from './identity.ts';
import { removesLastAdministrator, type Accounts, type User } from './lockout.ts';
import { ROOT } from './permissions.ts';

export const LAST_ADMINISTRATOR =
  'No other user has the role root and a password, so you would be locked out';
const MIN_PASSWORD = 8;

function passwordFields(label: string, hint: string, required: boolean): readonly VNode[] {
  const input = { type: 'password', autocomplete: 'new-password', maxLength: 1_000, required };
  return [
    field(label, { ...input, name: 'password', minLength: MIN_PASSWORD }, hint),
    field('Repeat the password', { ...input, name: 'repeated' }),
  ];
}

/** The password in the form, or undefined if none was typed. */
function passwordIn(text: (name: string) => string): string | undefined {
  if (text('password') !== text('repeated')) throw new Error('the two passwords differ');
  return text('password') || undefined;
}

function checkbox(label: string, checked: boolean, set: (checked: boolean) => void): VNode {
  const onChange = (event: Event): void => set((event.currentTarget as HTMLInputElement).checked);
  return h(
    'label',
    { key: label, class: 'check' },
    h('input', { type: 'checkbox', checked, onChange }),
    label,
  );
}

/** Keeps the page logged in when its user's password has changed. */
function followPassword(name: string, password: string | null | undefined): void {
  if (typeof password === 'string' && loggedInAs.value === name) logIn(name, password);
}

/**
 * The form that edits a user. If `before` is null, it creates a user instead, with the roles in `preset` preselected.
 */
export function userForm(
  me: Identity,
  accounts: Accounts,
  before: User | null,
  preset: readonly string[] = [],
): Form {
  const roles = signal(before?.roles ?? preset);
  const dropsPassword = signal(false);
  const roleBox = (name: string): VNode =>
    checkbox(
      name === ROOT ? 'root (may do everything)' : visible(name),
      roles.value.includes(name),
      (has) => {
        roles.value = has ? [...roles.value, name].sort() : roles.value.filter((each) => each !== name);
      },
    );
  const hint = `At least ${MIN_PASSWORD} characters. ${
    before?.hasPassword === true
      ? 'Leave it empty to keep the old one.'
      : 'Without one, the user needs a token or a certificate.'
  }`;
  const edit = async (old: User, password: string | null | undefined): Promise<string | null> => {
    const { name } = old;
    const users = await readList('users');
    const now = users.find((user) => user.name === name) ?? old;
    // Apply only the checkboxes that were changed in this form, so that a concurrent change by another administrator is
    // kept.
    const added = roles.value.filter((role) => !old.roles.includes(role));
    const kept = now.roles.filter((role) => roles.value.includes(role) || !old.roles.includes(role));
    const hasPassword = password === undefined ? now.hasPassword : password !== null;
    const after = { name, roles: [...kept, ...added], hasPassword };
    if (me.enabled && removesLastAdministrator(users, name, after)) throw new Error(LAST_ADMINISTRATOR);
    if (me.user === name && (password === null || !after.roles.includes(ROOT))) {
      const loss = password === null ? 'log in with a password' : 'manage users, roles, tokens or members';
      const text = `You are logged in as ${visible(name)}. You will no longer be able to ${loss}, and only another user with the role root can undo that.`;
      if (!(await askToConfirm({ title: 'Give up your own access?', text, action: 'Give it up' })))
        return null;
    }
    const isSame = added.length === 0 && kept.length === now.roles.length;
    await post('v1/users', { name, password, roles: isSame ? undefined : after.roles, when: 'there' });
    followPassword(name, password);
    return `Saved the user ${name}.`;
  };
  return {
    title: before === null ? 'New user' : `Edit the user ${visible(before.name)}`,
    action: before === null ? 'Create user' : 'Save',
    fields: () => [
      before === null ? nameField() : null,
      dropsPassword.value
        ? null
        : h(
            'div',
            { class: 'stack' },
            ...passwordFields(before === null ? 'Password' : 'New password', hint, preset.includes(ROOT)),
          ),
      before?.hasPassword === true
        ? checkbox('Remove the password', dropsPassword.value, (drops) => (dropsPassword.value = drops))
        : null,
      h(
        'fieldset',
        null,
        h('legend', null, 'Roles'),
        h('div', { class: 'checks' }, roleBox(ROOT), ...accounts.roles.map(({ name }) => roleBox(name))),
      ),
    ],
    submit: async (text) => {
      const password = dropsPassword.value ? null : passwordIn(text);
      if (before !== null) return await edit(before, password);
      await post('v1/users', { name: text('name'), password, roles: roles.value, when: 'new' });
      return `Created the user ${text('name')}.`;
    },
  };
}

/** The form for changing one's own password, which is the only change that a user without the role root may make. */
export function ownPasswordForm(name: string): Form {
  return {
    title: 'Change your password',
    action: 'Change password',
    fields: () => passwordFields('New password', `At least ${MIN_PASSWORD} characters.`, true),
    submit: async (text) => {
      const password = passwordIn(text);
      await post('v1/users', { name, password });
      followPassword(name, password);
      return 'Changed your password.';
    },
  };
}
