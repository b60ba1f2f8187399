import { count } from '@seaworthy/porcupine/page';
import { batch, signal } from '@preact/signals';
import type { VNode } from 'preact';

import { ApiError } from '../api.ts';
import { h } from '../element.ts';
import { refresh } from '../poll.ts';
import { askToConfirm, button, card, field, notice } from '../ui/index.ts';
import { attempt, isBusy, mistake, mistakeNotice } from './attempt.ts';
import type { Bytes } from './bytes.ts';
import { converted, draftOf, valueOf, type Draft, type Notation } from './draft.ts';
import { edits, setEdit, type Edit } from './editor-state.ts';
import { keyText, readKeyText } from './escapes.ts';
import { showNewest, type OpenKey } from './key-state.ts';
import { FIRST_PAGE, folderOf, goTo, keysRoute, NO_KEY } from './keys-route.ts';
import { whyNoWrites } from './rights.ts';
import { VERBATIM } from './search-field.ts';
import { replace, type Item } from './store.ts';
import { comparison } from './value-text.ts';

const NOTATIONS: Readonly<Record<Notation, string>> = {
  lf: 'Text, LF line ends',
  crlf: 'Text, CRLF line ends',
  escaped: 'Text with escapes',
};
const ESCAPES_HINT = String.raw`A backslash begins an escape: \r is a carriage return, \xff a byte, and \\ a backslash.`;

/** The form for a new key; its key is null until the user types one. */
const newKey = signal<{ readonly key: string | null; readonly draft: Draft }>({
  key: null,
  draft: draftOf(''),
});

function clearNewKey(): void {
  newKey.value = { key: null, draft: draftOf('') };
}

/** Whether the user has typed something that is not saved. */
export function hasDrafts(): boolean {
  const isChanged = ({ base, draft }: Edit): boolean => {
    const before = draftOf(base.value);
    return draft.text !== before.text || draft.notation !== before.notation;
  };
  const { key, draft } = newKey.value;
  return key !== null || draft.text !== '' || [...edits.value.values()].some(isChanged);
}

function focusFirstField(form: HTMLElement | null): void {
  const first = form?.querySelector<HTMLInputElement | HTMLTextAreaElement>('input, textarea');
  // Defer the focus, because a ref is set before its element is in the document.
  queueMicrotask(() => first?.focus());
}

function form(key: string, submit: () => Promise<void>, ...children: readonly (VNode | null)[]): VNode {
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    attempt(submit);
  };
  return h('form', { key, class: 'stack', onSubmit, ref: focusFirstField }, ...children);
}

function valueField(label: string, draft: Draft, change: (draft: Draft) => void): VNode {
  const textarea = h('textarea', {
    ...VERBATIM,
    rows: 12,
    value: draft.text,
    readOnly: isBusy.value,
    'aria-label': label,
    onInput: ({ currentTarget }: { readonly currentTarget: HTMLTextAreaElement }) =>
      change({ ...draft, text: currentTarget.value }),
  });
  return field(label, textarea, draft.notation === 'escaped' ? ESCAPES_HINT : undefined);
}

function buttons(action: string, draft: Draft, change: (draft: Draft) => void, cancel: () => void): VNode {
  const onChange = ({ currentTarget }: { readonly currentTarget: HTMLSelectElement }): void => {
    const wanted = currentTarget.value as Notation;
    currentTarget.value = draft.notation;
    attempt(() => change(converted(draft, wanted)));
  };
  const onCancel = (): void => {
    mistake.value = '';
    cancel();
  };
  return h(
    'div',
    { class: 'bar' },
    button(isBusy.value ? 'Saving…' : action, 'submit', { kind: 'primary', disabledBecause: whyNoWrites() }),
    button('Cancel', onCancel, { disabledBecause: isBusy.value ? 'The save is under way' : null }),
    h(
      'select',
      { class: 'bar-end', 'aria-label': 'Notation', value: draft.notation, onChange },
      ...Object.entries(NOTATIONS).map(([value, name]) => h('option', { value }, name)),
    ),
  );
}

/**
 * Creates a deleted key again, with the lease that it had. If that lease has ended, the user decides. Resolves as
 * {@link replace} does, or with `declined`.
 */
async function createAgain({ key, lease }: Item, value: Bytes): Promise<number | null | 'declined'> {
  try {
    return await replace(key, value, null, lease);
  } catch (error) {
    if (!(error instanceof ApiError && error.code === 'lease_not_found')) throw error;
  }
  const isAgreed = await askToConfirm({
    title: 'Create the key without a lease?',
    text: `Its lease ${lease} has ended. Without a lease, the key stays until it is deleted.`,
    action: 'Create without a lease',
  });
  return isAgreed ? await replace(key, value, null) : 'declined';
}

/** The form that changes a value. Saving succeeds only if the key is still at the version that the user has seen. */
export function editor({ key, newest }: OpenKey, { base, draft }: Edit): VNode {
  const change = (next: Draft): void => setEdit(key, { base, draft: next });
  const close = (): void => {
    // Move the focus to the card, because it would otherwise be lost when the form is removed.
    document.querySelector<HTMLElement>('.key-card:focus-within')?.focus({ preventScroll: true });
    setEdit(key, null);
  };
  const isRebased = newest?.modRevision !== base.modRevision;
  const save = async (): Promise<void> => {
    const value = valueOf(draft);
    const isSame = !isRebased && value === base.value;
    const saved =
      isSame || (await (newest === null ? createAgain(base, value) : replace(key, value, newest)));
    if (saved === 'declined') return;
    if (saved === null) {
      refresh();
      throw new Error(
        'Another client has changed this key. Your text is kept; review the newest version before you save again.',
      );
    }
    await showNewest();
    close();
    refresh();
  };
  const action = !isRebased
    ? 'Save'
    : newest === null
      ? 'Create again'
      : `Overwrite revision ${count(newest.modRevision)}`;
  return form(
    'edit',
    save,
    !isRebased
      ? null
      : newest === null
        ? notice(
            'warn',
            'The key was deleted while you edited it.',
            base.lease === 0 ? null : ` It had lease ${base.lease}, and gets it again unless that has ended.`,
          )
        : h(
            'div',
            { class: 'stack' },
            h('h3', null, 'What has changed since you began'),
            comparison(base, newest),
          ),
    valueField('New value', draft, change),
    mistakeNotice(),
    buttons(action, draft, change, close),
  );
}

export function newKeyCard(): VNode {
  const { prefix } = keysRoute.value;
  const { draft } = newKey.value;
  const text = newKey.value.key ?? keyText(prefix);
  const change = (next: Draft): void => void (newKey.value = { ...newKey.value, draft: next });
  const create = async (): Promise<void> => {
    const key = readKeyText(text);
    if ((await replace(key, valueOf(draft), null)) === null) throw new Error('This key already exists.');
    const list = key.startsWith(prefix) ? {} : { prefix: folderOf(key), ...FIRST_PAGE };
    batch(() => {
      clearNewKey();
      if (keysRoute.value.isNew) goTo({ ...NO_KEY, key, ...list }, { replace: true });
    });
    refresh();
  };
  const onInput = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void =>
    void (newKey.value = { draft, key: currentTarget.value });
  const cancel = (): void => {
    clearNewKey();
    goTo(NO_KEY);
  };
  return card(
    { title: 'New key', class: 'key-card' },
    form(
      'new',
      create,
      field('Key', { ...VERBATIM, class: 'input mono', required: true, value: text, onInput }),
      valueField('Value', draft, change),
      mistakeNotice(),
      buttons('Create', draft, change, cancel),
    ),
  );
}
