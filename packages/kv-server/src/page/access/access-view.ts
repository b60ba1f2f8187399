import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { isLoggedInByPassword } from '../credentials.ts';
import { h, type Child } from '../element.ts';
import { outage, whyUnavailable } from '../poller.ts';
import { badge, button, card, emptyState, notice, table } from '../ui/index.ts';
import type { View } from '../view.ts';
import { permissionList, rolesCard, tokensCard, usersCard } from './account-cards.ts';
import { confirmChange, outcome, poller, post, state } from './changes.ts';
import { closeForm, formDialog, isFormOpen, openForm } from './form-dialog.ts';
import type { Identity } from './identity.ts';
import { administrators, type Accounts } from './lockout.ts';
import { ROOT } from './permissions.ts';
import { newToken, newTokenPanel } from './token-form.ts';
import { turnOnForm } from './turn-on-form.ts';
import { ownPasswordForm, userForm } from './user-form.ts';

function turnOff(): void {
  const text =
    'Every client that reaches a node may then read, change and delete everything. Users, roles and tokens are kept.';
  const question = { title: 'Turn access control off?', text, action: 'Turn off' };
  void confirmChange(question, 'Access control is off.', () => post('v1/access', { enabled: false }));
}

function statusCard(me: Identity, accounts: Accounts | null): VNode {
  const disabledBecause = whyUnavailable();
  const status = (text: string, action: Child): VNode =>
    card(
      {
        title: 'Access control',
        hint: me.enabled ? badge('good', 'On') : badge('warn', 'Off'),
        actions: [action],
      },
      h('p', null, text),
    );
  const you = `You are logged in as ${visible(me.user ?? '')}`;
  if (accounts === null)
    return status(
      `${you}. Only a user with the role root may see and change users, roles and tokens.`,
      // Offer this only after a login by password. The server refuses to change the password of a user who
      // authenticated with a token or a certificate.
      !isLoggedInByPassword()
        ? null
        : button('Change password', () => openForm(ownPasswordForm(me.user ?? '')), { disabledBecause }),
    );
  const roots = administrators(accounts.users);
  if (me.enabled) {
    const risk =
      roots.length > 0
        ? ''
        : ' No user with that role has a password: set one, in case a token is lost or expires.';
    return status(
      `Clients need a password, token or certificate. ${you}, with the role root.${risk}`,
      button('Turn off…', turnOff, { kind: 'danger', disabledBecause }),
    );
  }
  const open = 'Every client that reaches a node may do everything.';
  const options = { kind: 'primary', disabledBecause } as const;
  return roots.length > 0
    ? status(
        `${open} Users, roles and tokens take effect once access control is on.`,
        button('Turn on…', () => openForm(turnOnForm(roots)), options),
      )
    : status(
        `${open} To turn access control on, you first need an administrator: a user with a password and the role root.`,
        button('Create an administrator', () => openForm(userForm(me, accounts, null, [ROOT])), options),
      );
}

function ownRolesCard({ roles }: Identity): VNode {
  return card(
    { title: 'Your roles' },
    roles.length === 0
      ? emptyState('You have no roles', 'You may not read or write any key. Ask a user with the role root.')
      : table({
          label: 'Your roles',
          rows: roles,
          keyOf: ({ name }) => name,
          columns: [
            { name: 'Name', cell: ({ name }) => visible(name) },
            { name: 'Permissions', cell: (role) => permissionList(role) },
          ],
        }),
  );
}

function cards(me: Identity, accounts: Accounts | null): VNode {
  const rest =
    accounts === null
      ? [ownRolesCard(me)]
      : [usersCard(me, accounts), rolesCard(accounts), tokensCard(me, accounts)];
  return h('div', { class: 'stack' }, statusCard(me, accounts), ...rest);
}

function render(): VNode {
  if (outage.value === 'recording')
    return emptyState('A recording holds no users, roles or tokens', 'Go back to the cluster to see them.');
  const trouble = poller.notice('users, roles and tokens', state.value !== null);
  return h(
    'div',
    { class: 'stack access' },
    trouble,
    outcome.value === null || newToken.value !== null ? null : notice(outcome.value.tone, outcome.value.text),
    newTokenPanel(),
    state.value !== null
      ? cards(state.value.me, state.value.accounts)
      : outage.value === 'majority'
        ? emptyState('Access waits for a majority', 'The rules that were set stay in force.')
        : emptyState(trouble === null ? 'Loading…' : 'Trying again…'),
    formDialog(),
  );
}

export const accessView: View = {
  name: 'Access',
  path: 'access',
  needsUser: true,
  render,
  // A new token is shown only once.
  hasUnsaved: () => isFormOpen() || newToken.value !== null,
  watch: (end) => {
    poller.start(end);
    end.addEventListener('abort', () => {
      closeForm();
      state.value = outcome.value = newToken.value = null;
    });
  },
};
