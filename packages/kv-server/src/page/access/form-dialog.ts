import { visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { sentenceOf } from '../api.ts';
import { h, type Child } from '../element.ts';
import { fieldsOf } from '../fields.ts';
import { whyUnavailable } from '../poller.ts';
import { button, dialog, field, notice } from '../ui/index.ts';
import { change, outcome } from './changes.ts';

export interface Form {
  readonly title: string;
  /** The label of the button that submits the form. */
  readonly action: string;
  readonly fields: () => readonly Child[];
  /**
   * Resolves with a message that says what was done, or with null to leave the form open. A rejection is shown in the
   * form.
   */
  readonly submit: (text: (name: string) => string) => Promise<string | null>;
}

const current = signal<{ readonly form: Form; readonly isBusy?: true; readonly error?: string } | null>(null);

export function openForm(form: Form): void {
  current.value = { form };
}

export function closeForm(): void {
  current.value = null;
}

export function isFormOpen(): boolean {
  return current.value !== null;
}

async function submit(form: Form, text: (name: string) => string): Promise<void> {
  current.value = { form, isBusy: true };
  const isOpen = (): boolean => current.value?.form === form;
  try {
    const done = await change(() => form.submit(text));
    if (isOpen()) current.value = done === null ? { form } : null;
    if (done !== null) outcome.value = { tone: 'good', text: visible(done) };
  } catch (error) {
    const message = visible(sentenceOf(error));
    if (isOpen()) current.value = { form, error: message };
    else outcome.value = { tone: 'bad', text: message };
  }
}

export function formDialog(): VNode | null {
  if (current.value === null) return null;
  const { form, isBusy, error } = current.value;
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (isBusy !== true) void submit(form, fieldsOf(event));
  };
  return dialog(
    { title: form.title, onClose: closeForm, class: 'access-dialog' },
    h(
      'form',
      { class: 'stack', method: 'post', onSubmit, 'aria-busy': isBusy },
      ...form.fields(),
      error === undefined ? null : notice('bad', error),
      h(
        'div',
        { class: 'actions' },
        // Closing the form does not take back a change that is under way.
        button(isBusy === true ? 'Close' : 'Cancel', closeForm),
        button(isBusy === true ? 'Working…' : form.action, 'submit', {
          kind: 'primary',
          disabledBecause: whyUnavailable(),
        }),
      ),
    ),
  );
}

/** A field for the name of a new user or role. The browser validates the name with the same rule as the server. */
export function nameField(): VNode {
  const pattern = String.raw`[^\s:\/]([^:\/]*[^\s:\/])?`;
  return field(
    'Name',
    { name: 'name', required: true, maxLength: 128, pattern, autocomplete: 'off', spellcheck: false },
    'Without colon and slash.',
  );
}

/** A `select` of values with their labels. */
export function choice(
  options: readonly (readonly [value: string, label: string])[],
  properties: Readonly<Record<string, unknown>>,
): VNode {
  return h('select', properties, ...options.map(([value, label]) => h('option', { value }, visible(label))));
}
