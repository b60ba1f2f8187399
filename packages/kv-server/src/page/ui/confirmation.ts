import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';
import { button } from './button.ts';
import { dialog } from './dialog.ts';

export interface Confirmation {
  /** The question, such as "Remove n3?". */
  readonly title: string;
  /** What will happen. */
  readonly text: Child;
  /** The label of the button that confirms the action, such as "Remove". */
  readonly action: string;
}

const pending = signal<(Confirmation & { readonly answer: (isConfirmed: boolean) => void }) | null>(null);

/** Asks the user to confirm a destructive action. Resolves with whether the user agreed. */
export function askToConfirm(confirmation: Confirmation): Promise<boolean> {
  cancelConfirmation();
  return new Promise((resolve) => {
    const answer = (isConfirmed: boolean): void => {
      pending.value = null;
      resolve(isConfirmed);
    };
    pending.value = { ...confirmation, answer };
  });
}

export function cancelConfirmation(): void {
  pending.peek()?.answer(false);
}

/**
 * The open confirmation dialog, if any. The Cancel button comes first and therefore has the focus, so a stray Enter
 * destroys nothing.
 */
export function confirmationDialog(): VNode | null {
  if (pending.value === null) return null;
  const { title, text, action, answer } = pending.value;
  return dialog(
    { title, onClose: cancelConfirmation },
    h('div', null, text),
    h(
      'div',
      { class: 'actions' },
      button('Cancel', cancelConfirmation),
      h('button', { class: 'primary danger', onClick: () => answer(true) }, action),
    ),
  );
}
