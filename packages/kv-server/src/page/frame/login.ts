import { clip, visible } from '@seaworthy/porcupine/page';
import { batch, effect, signal } from '@preact/signals';
import type { VNode } from 'preact';

import {
  basicAuthorization,
  loggedInAs,
  logInWith,
  logOut,
  messageOf,
  needsLogin,
  requestJson,
} from '../api.ts';
import { h } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { view } from '../router.ts';
import { button, card, dialog, field, notice } from '../ui/index.ts';
import type { View } from '../view.ts';
import type { Command } from './commands.ts';

/** The answer to `GET /v1/access`. A node answers from its own copy of the state, so the request needs no majority. */
interface Access {
  readonly enabled: boolean;
  readonly user: string | null;
}

/** Null before the first answer. */
const access = signal<Access | null>(null);
const isDialogOpen = signal(false);
const usesToken = signal(false);
const isChecking = signal(false);
const refusal = signal<string | null>(null);

/**
 * Asks the server who the user is. The request is repeated whenever a view is entered, after a login, and when the
 * server refuses a request.
 */
export function followAccess(): void {
  effect(() => {
    void [view.value, loggedInAs.value, needsLogin.value];
    let isLatest = true;
    void requestJson<Access>('v1/access')
      // If this request fails, show the view anyway. The view reports its own errors.
      .catch(() => access.value ?? { enabled: false, user: null })
      .then((answer) => {
        if (isLatest) access.value = answer;
      });
    return () => (isLatest = false);
  });
}

function isAnonymous(): boolean {
  return access.value?.enabled === true && access.value.user === null;
}

/**
 * Whether a view may be shown. A view that needs a user waits until the user is known, so that it sends no request that
 * is bound to fail.
 */
export function admissionTo({ needsUser }: View): 'granted' | 'login' | 'unknown' {
  if (needsLogin.value) return 'login';
  if (needsUser !== true) return 'granted';
  if (access.value === null) return 'unknown';
  return isAnonymous() ? 'login' : 'granted';
}

function openDialog(): void {
  refusal.value = null;
  isDialogOpen.value = true;
}

async function submit(given: (name: string) => string): Promise<void> {
  const authorization = usesToken.value
    ? `Bearer ${encodeURI(given('token').trim())}`
    : basicAuthorization(given('user'), given('password'));
  refusal.value = null;
  isChecking.value = true;
  try {
    const { enabled, user } = await requestJson<Access>('v1/access', {
      headers: { authorization },
    });
    if (enabled && user === null) {
      refusal.value = usesToken.value
        ? 'This token is wrong, expired or revoked.'
        : 'The user or the password is wrong.';
      return;
    }
    batch(() => {
      isDialogOpen.value = false;
      access.value = { enabled, user };
      if (user === null) needsLogin.value = false;
      else logInWith(authorization, user);
    });
  } catch (error) {
    refusal.value = messageOf(error);
  } finally {
    isChecking.value = false;
  }
}

function form(): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (!isChecking.value) void submit(fieldsOf(event));
  };
  const secret = { type: 'password', required: true };
  return h(
    'form',
    { class: 'stack', onSubmit },
    ...(usesToken.value
      ? [field('Token', { ...secret, key: 'token', name: 'token', autocomplete: 'off' })]
      : [
          field('User', {
            key: 'user',
            name: 'user',
            autocomplete: 'username',
            autocapitalize: 'none',
            required: true,
          }),
          field('Password', { ...secret, name: 'password', autocomplete: 'current-password' }),
        ]),
    refusal.value === null ? null : notice('bad', visible(refusal.value)),
    h(
      'div',
      { class: 'actions' },
      button(
        usesToken.value ? 'Use a password' : 'Use a token',
        () => {
          usesToken.value = !usesToken.value;
          refusal.value = null;
        },
        { kind: 'quiet' },
      ),
      button(isChecking.value ? 'Checking…' : 'Log in', 'submit', { kind: 'primary' }),
    ),
  );
}

/** The login form, which replaces a view that needs a login. */
export function loginCard(): VNode {
  const why =
    loggedInAs.value === null
      ? 'Access control is on. The page keeps your credentials only until you reload it.'
      : 'The server no longer accepts your credentials.';
  return card({ title: 'Login required', class: 'stack login' }, h('p', { class: 'hint' }, why), form());
}

export function loginDialog(): VNode | null {
  return isDialogOpen.value
    ? dialog({ title: 'Log in', onClose: () => (isDialogOpen.value = false), class: 'login-dialog' }, form())
    : null;
}

export function loginCommands(): readonly Command[] {
  if (isAnonymous()) return [{ name: 'Log in', act: openDialog }];
  return loggedInAs.value === null
    ? []
    : [{ name: `Log out ${clip(visible(loggedInAs.value))}`, act: logOut }];
}

/** The name of the logged-in user, and the button for logging in or out. Empty while access control is off. */
export function account(current: View): readonly (VNode | null)[] {
  if (isAnonymous()) return admissionTo(current) === 'login' ? [] : [button('Log in', openDialog)];
  const user = access.value?.user ?? null;
  if (user === null) return [];
  return [
    h(
      'span',
      { class: 'account' },
      h('span', { class: 'visually-hidden' }, 'Logged in as '),
      clip(visible(user)),
    ),
    // A user who did not log in was authenticated by a client certificate. Only the browser can withdraw that
    // certificate, so there is no button to log out.
    loggedInAs.value === null ? null : button('Log out', logOut),
  ];
}
