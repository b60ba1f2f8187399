import { clip, visible } from '@seaworthy/porcupine/page';
import { batch, effect, signal, untracked } from '@preact/signals';
import type { VNode } from 'preact';

import { messageOf, requestJson } from '../api.ts';
import { checkIn, isAnonymous } from '../check-in.ts';
import {
  access,
  basicAuthorization,
  endLogin,
  loggedInAs,
  logInWith,
  takeWhyEnded,
  type Access,
} from '../credentials.ts';
import { h } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { poll } from '../poll.ts';
import { button, card, dialog, emptyState, field, notice } from '../ui/index.ts';
import type { View } from '../view.ts';
import type { Command } from './commands.ts';

const CHECK_MS = 1_000;

/** Whether the first request for the user's identity has been answered or has failed. */
const hasAsked = signal(false);
const whyEnded = signal<string | null>(null);
const isDialogOpen = signal(false);
const usesToken = signal(false);
const isChecking = signal(false);
const refusal = signal<string | null>(null);

/**
 * Asks the server who the user is whenever a view is entered. During a login, and in a view that needs one, the request
 * is repeated, so that the page notices the end of the login even if it sends nothing else.
 */
export function followAccess(current: () => View): void {
  whyEnded.value = takeWhyEnded();
  effect(() => {
    const isRepeated = current().needsUser === true || (access.value?.user ?? null) !== null;
    const end = new AbortController();
    const round = async (): Promise<number | null> => {
      // If this request fails, show the view anyway. The view reports its own errors.
      await checkIn().catch(() => undefined);
      hasAsked.value = true;
      return isRepeated ? CHECK_MS : null;
    };
    untracked(() => void poll(round, end.signal));
    return () => end.abort();
  });
}

/**
 * Whether a view may be shown. A view that needs a user waits until the user is known, so that it sends no request that
 * is bound to fail.
 */
export function admissionTo({ needsUser }: View): 'granted' | 'login' | 'unknown' {
  if (needsUser !== true) return 'granted';
  if (!hasAsked.value) return 'unknown';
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
      whyEnded.value = null;
      if (user === null) access.value = { enabled, user };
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
  const why = 'Access control is on. The page keeps your credentials only until you reload it.';
  return card({ title: 'Login required', class: 'stack login' }, h('p', { class: 'hint' }, why), form());
}

/** Says why the page has loaded itself again. */
export function loginNotice(): VNode | null {
  const dismiss = button('Dismiss', () => (whyEnded.value = null));
  return whyEnded.value === null ? null : notice('warn', whyEnded.value, dismiss);
}

/** All that the page shows between the end of a login and the reload. */
export function loggedOutPage(): VNode {
  return h('main', null, emptyState('You are logged out', 'The page loads again once the server answers.'));
}

function logOut(): void {
  endLogin(null);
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
