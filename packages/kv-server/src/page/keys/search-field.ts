import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { messageOf } from '../api.ts';
import { h } from '../element.ts';
import { view } from '../router.ts';
import type { Bytes } from './bytes.ts';
import { keyText, readKeyText } from './escapes.ts';
import { FIRST_PAGE, goTo, keysRoute, NO_KEY } from './keys-route.ts';

/** The properties that turn off automatic correction and completion in an input field. */
export const VERBATIM = {
  autocomplete: 'off',
  autocapitalize: 'off',
  autocorrect: false,
  spellcheck: false,
} as const;

const DEBOUNCE_MS = 200;

/** The text in the field while the user types; null if it shows the route's prefix. */
const typing = signal<string | null>(null);
const mistake = signal('');
let timer = 0;
/**
 * The URL that the last search led to. If the user types more letters, this URL is replaced in the browser's history
 * instead of adding an entry.
 */
let searched = '';

function search(): void {
  window.clearTimeout(timer);
  if (typing.value === null) return;
  let prefix: Bytes;
  try {
    prefix = readKeyText(typing.value);
  } catch (error) {
    mistake.value = messageOf(error);
    return;
  }
  const text = typing.value;
  goTo({ prefix, ...FIRST_PAGE }, { replace: location.hash === searched });
  searched = location.hash;
  typing.value = text;
}

/** Lets the field show the route's prefix again, and drops a search that has not begun. */
export function resetSearch(): void {
  window.clearTimeout(timer);
  typing.value = null;
  mistake.value = '';
}

/** Puts the focus into the field, from any view. */
export function focusSearch(): void {
  const field = (): HTMLInputElement | null => document.querySelector('.keys-search input');
  if (view.value !== 'Keys') view.value = 'Keys';
  // On a narrow screen an open key hides the list.
  else if (field()?.checkVisibility() === false) goTo(NO_KEY);
  field()?.focus();
}

export function searchField(): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    search();
    searched = '';
  };
  return h(
    'form',
    { role: 'search', class: 'keys-search', onSubmit },
    h('input', {
      ...VERBATIM,
      type: 'search',
      class: 'input mono',
      'aria-label': 'Search by prefix',
      placeholder: 'Search by prefix',
      value: typing.value ?? keyText(keysRoute.value.prefix),
      onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) => {
        typing.value = currentTarget.value;
        mistake.value = '';
        window.clearTimeout(timer);
        timer = window.setTimeout(search, DEBOUNCE_MS);
      },
    }),
    mistake.value === '' ? null : h('p', { class: 'hint', role: 'status' }, mistake.value),
  );
}
