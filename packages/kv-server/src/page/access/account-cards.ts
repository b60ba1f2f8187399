import { count, plural, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';
import { whyUnavailable } from '../poller.ts';
import { timeSpan } from '../time-span.ts';
import { badge, button, card, emptyState, table } from '../ui/index.ts';
import { Paging } from '../ui/paging.ts';
import { confirmChange, remove } from './changes.ts';
import { openForm, type Form } from './form-dialog.ts';
import type { Identity } from './identity.ts';
import { removesLastAdministrator, type Accounts, type Token, type User } from './lockout.ts';
import { ROOT, type Permission, type Role } from './permissions.ts';
import { ACCESS_WORDS, roleForm } from './role-form.ts';
import { newToken, tokenForm } from './token-form.ts';
import { LAST_ADMINISTRATOR, userForm } from './user-form.ts';

const PAGE_ROWS = 20;
const [userPaging, rolePaging, tokenPaging] = [
  new Paging('users', PAGE_ROWS),
  new Paging('roles', PAGE_ROWS),
  new Paging('tokens', PAGE_ROWS),
];
/** The most permissions that a row lists. A root user can see the remaining permissions in the role's form. */
const LISTED = 8;

const none = (text: string): VNode => h('span', { class: 'hint' }, text);
const hintOf = ({ length }: readonly unknown[]): Child => (length === 0 ? null : count(length));

function formButton(text: string, form: () => Form, label = text, why: string | null = null): VNode {
  return button(text, () => openForm(form()), { label, disabledBecause: why ?? whyUnavailable() });
}

function dangerButton(
  text: string,
  label: string,
  act: () => Promise<void>,
  why: string | null = null,
): VNode {
  return button(`${text}…`, () => void act(), {
    kind: 'danger',
    label,
    disabledBecause: why ?? whyUnavailable(),
  });
}

function keysOf({ key, prefix, from = '', to, keyEncoding }: Permission): readonly Child[] {
  const code = (text: string): VNode => h('code', null, visible(text));
  const encoding = keyEncoding === 'base64' ? ' (base64)' : null;
  if (key !== undefined) return ['the key ', code(key), encoding];
  if (prefix !== undefined) return prefix === '' ? ['all keys'] : ['the prefix ', code(prefix), encoding];
  const start = from === '' ? ['the keys'] : ['the keys from ', code(from)];
  return [...start, ...(to === undefined ? [' on'] : [' up to ', code(to)]), encoding];
}

export function permissionList({ name, permissions }: Role, most = Infinity): VNode {
  if (name === ROOT) return h('span', null, 'Everything, including members, backups and access');
  if (permissions.length === 0) return none('none');
  return h(
    'ul',
    { class: 'permission-list' },
    ...permissions
      .slice(0, most)
      .map((each) => h('li', null, `${ACCESS_WORDS[each.access]} `, ...keysOf(each))),
    permissions.length > most
      ? h('li', { class: 'hint' }, `and ${count(permissions.length - most)} more`)
      : null,
  );
}

export function usersCard(me: Identity, accounts: Accounts): VNode {
  const { users, tokens } = accounts;
  const tokensOf = (name: string): number => tokens.filter(({ user }) => user === name).length;
  const deleteUser = (name: string): Promise<void> => {
    const owned = tokensOf(name) === 0 ? '' : `, and so do its ${plural(tokensOf(name), 'token')}`;
    const own = name === me.user ? ' You are logged in as this user, and will be logged out.' : '';
    const text = `Its password and certificates stop working at once${owned}. Its keys stay.${own}`;
    const question = { title: `Delete the user ${visible(name)}?`, text, action: 'Delete' };
    return confirmChange(question, `Deleted the user ${visible(name)}.`, () => remove('users', name));
  };
  const credentials = ({ name, hasPassword }: User): Child => {
    const all = [
      hasPassword ? 'password' : [],
      tokensOf(name) === 0 ? [] : plural(tokensOf(name), 'token'),
    ].flat();
    return all.length === 0 ? none('no password or token') : all.join(', ');
  };
  const actions = (user: User): VNode =>
    h(
      'div',
      { class: 'actions' },
      formButton('Edit', () => userForm(me, accounts, user), `Edit user ${visible(user.name)}`),
      dangerButton(
        'Delete',
        `Delete user ${visible(user.name)}`,
        () => deleteUser(user.name),
        me.enabled && removesLastAdministrator(users, user.name, null) ? LAST_ADMINISTRATOR : null,
      ),
    );
  const roleBadges = ({ roles }: User): VNode =>
    roles.length === 0
      ? none('none')
      : h(
          'div',
          { class: 'bar' },
          ...roles.map((role) => badge(role === ROOT ? 'info' : 'neutral', visible(role))),
        );
  return card(
    {
      title: 'Users',
      hint: hintOf(users),
      actions: [formButton('New user', () => userForm(me, accounts, null))],
    },
    users.length === 0
      ? emptyState('There are no users', 'A user is a person or a program, and has the rights of its roles.')
      : table({
          label: 'Users',
          rows: userPaging.rowsOf(users),
          keyOf: ({ name }) => name,
          columns: [
            {
              name: 'Name',
              cell: ({ name }) => h('span', null, visible(name), name === me.user ? none(' (you)') : null),
            },
            { name: 'Roles', cell: roleBadges },
            { name: 'Logs in with', cell: credentials, isOptional: true },
            { name: 'Actions', kind: 'actions', cell: actions },
          ],
        }),
    userPaging.controls(users.length, 'users'),
  );
}

export function rolesCard({ users, roles }: Accounts): VNode {
  const all = [{ name: ROOT, permissions: [] }, ...roles];
  const membersOf = (role: string): readonly string[] =>
    users.filter((user) => user.roles.includes(role)).map(({ name }) => visible(name));
  const inWords = (names: readonly string[]): string =>
    names.length > LISTED ? plural(names.length, 'user') : names.join(', ');
  const deleteRole = (name: string): Promise<void> => {
    const members = membersOf(name);
    const text =
      members.length === 0
        ? 'No user has it.'
        : `Its permissions are taken from ${inWords(members)} at once.`;
    const question = { title: `Delete the role ${visible(name)}?`, text, action: 'Delete' };
    return confirmChange(question, `Deleted the role ${visible(name)}.`, () => remove('roles', name));
  };
  const actions = (role: Role): VNode =>
    role.name === ROOT
      ? none('built in')
      : h(
          'div',
          { class: 'actions' },
          formButton('Edit', () => roleForm(role), `Edit role ${visible(role.name)}`),
          dangerButton('Delete', `Delete role ${visible(role.name)}`, () => deleteRole(role.name)),
        );
  return card(
    { title: 'Roles', hint: hintOf(all), actions: [formButton('New role', () => roleForm(null))] },
    table<Role>({
      label: 'Roles',
      rows: rolePaging.rowsOf(all),
      keyOf: ({ name }) => name,
      columns: [
        { name: 'Name', cell: ({ name }) => visible(name) },
        { name: 'Permissions', cell: (role) => permissionList(role, LISTED) },
        { name: 'Users', cell: ({ name }) => inWords(membersOf(name)) || none('none'), isOptional: true },
        { name: 'Actions', kind: 'actions', cell: actions },
      ],
    }),
    rolePaging.controls(all.length, 'roles'),
  );
}

export function tokensCard(me: Identity, { users, tokens }: Accounts): VNode {
  const revoke = ({ id, user, note }: Token): Promise<void> => {
    const purpose = note === '' ? '' : ` (“${visible(note)}”)`;
    const own = user === me.user ? ' If you are logged in with it, you will be logged out.' : '';
    const text = `Clients that use this token of ${visible(user)}${purpose} are refused at once.${own}`;
    const question = { title: `Revoke the token ${id}?`, text, action: 'Revoke' };
    return confirmChange(question, `Revoked the token ${id}.`, () => remove('tokens', id));
  };
  const expiry = ({ leftMs }: Token): Child =>
    leftMs === null ? 'never' : leftMs === 0 ? badge('neutral', 'expired') : `in ${timeSpan(leftMs)}`;
  const whyNot =
    users.length === 0 ? 'Create a user first' : newToken.value === null ? null : 'Copy the last token first';
  return card(
    {
      title: 'Tokens',
      hint: hintOf(tokens),
      actions: [formButton('New token', () => tokenForm(users), 'New token', whyNot)],
    },
    tokens.length === 0
      ? emptyState('There are no tokens', 'A token lets a program act as a user without a password.')
      : table({
          label: 'Tokens',
          rows: tokenPaging.rowsOf(tokens),
          keyOf: ({ id }) => id,
          columns: [
            { name: 'User', cell: ({ user }) => visible(user) },
            {
              name: 'Note and ID',
              cell: ({ id, note }) => h('div', null, visible(note), h('p', { class: 'hint mono' }, id)),
            },
            { name: 'Expires', cell: expiry },
            {
              name: 'Actions',
              kind: 'actions',
              cell: (token) => dangerButton('Revoke', `Revoke token ${token.id}`, () => revoke(token)),
            },
          ],
        }),
    tokenPaging.controls(tokens.length, 'tokens'),
  );
}
