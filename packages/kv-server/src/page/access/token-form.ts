import { visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { button, field } from '../ui/index.ts';
import { post } from './changes.ts';
import { choice, type Form } from './form-dialog.ts';
import type { User } from './lockout.ts';
import { ROOT } from './permissions.ts';

const DAY_MS = 86_400_000;
const LIFETIMES = [
  ['90', 'In 90 days'],
  ['1', 'In 1 day'],
  ['7', 'In 7 days'],
  ['30', 'In 30 days'],
  ['365', 'In 1 year'],
  ['', 'Never'],
] as const;

/**
 * A newly created token, which is kept here until the user dismisses it or leaves the view. It is not stored anywhere
 * else.
 */
export const newToken = signal<{
  readonly user: string;
  readonly token: string;
  readonly copy?: string;
} | null>(null);

export function tokenForm(users: readonly User[]): Form {
  // List root users last, so that they are not the default choice. Their tokens are the riskiest.
  const isRoot = ({ roles }: User): number => Number(roles.includes(ROOT));
  const names = [...users].sort((a, b) => isRoot(a) - isRoot(b)).map(({ name }) => [name, name] as const);
  return {
    title: 'New token',
    action: 'Create token',
    fields: () => [
      field('User', choice(names, { name: 'user' }), 'The token has all rights of this user.'),
      field('Expires', choice(LIFETIMES, { name: 'days' }), 'Time counts only while the cluster runs.'),
      field('Note', { name: 'note', maxLength: 1_000, autocomplete: 'off', placeholder: 'What it is for' }),
    ],
    submit: async (text) => {
      const [user, ttlMs] = [text('user'), Number(text('days')) * DAY_MS || null];
      const { id, token } = await post<{ id: string; token: string }>('v1/tokens', {
        user,
        ttlMs,
        note: text('note'),
      });
      newToken.value = { user, token };
      return `Created the token ${id}.`;
    },
  };
}

/** Focuses the input, but only after the closing form has returned the focus to the button that opened it. */
function focusSoon(input: HTMLInputElement | null): void {
  window.requestAnimationFrame(() => {
    input?.focus();
    input?.select();
  });
}

async function copy(token: string): Promise<void> {
  let said = 'Copied.';
  try {
    await navigator.clipboard.writeText(token);
  } catch {
    // Browsers deny clipboard access to a page without TLS, unless the page is served from the local computer.
    said = 'This browser does not let the page copy. Select the token, and copy it.';
  }
  if (newToken.value?.token === token) newToken.value = { ...newToken.value, copy: said };
}

/**
 * The panel that shows a new token. It is not a dialog, because a stray click or Escape would close a dialog, and the
 * token could not be shown again.
 */
export function newTokenPanel(): VNode | null {
  if (newToken.value === null) return null;
  const { user, token, copy: said } = newToken.value;
  return h(
    'div',
    { key: token, class: 'notice tone-info new-token' },
    h('p', null, h('b', null, `Copy the new token of ${visible(user)} now.`), ' It cannot be shown again.'),
    h(
      'div',
      { class: 'bar' },
      h('input', {
        class: 'input mono',
        readOnly: true,
        value: token,
        'aria-label': 'The new token',
        ref: focusSoon,
      }),
      button('Copy', () => void copy(token), { kind: 'primary' }),
      button('Done', () => (newToken.value = null)),
    ),
    h('p', { role: 'status' }, said),
  );
}
