import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';

export interface DialogOptions {
  readonly title: string;
  /** Called on Escape and on a click outside. The caller then stops rendering the dialog. */
  readonly onClose: () => void;
  readonly class?: string;
}

/** Opens the element as a modal, which traps the focus. Closing it before its removal restores the focus. */
function showModal(element: HTMLDialogElement | null): (() => void) | undefined {
  if (element === null) return undefined;
  element.showModal();
  return () => element.close();
}

/** A modal dialog, open for as long as it is rendered. */
export function dialog(
  { title, onClose, class: more = '' }: DialogOptions,
  ...children: readonly Child[]
): VNode {
  return h(
    'dialog',
    {
      key: title,
      ref: showModal,
      class: `dialog ${more}`,
      'aria-label': title,
      // Listen for `cancel` rather than `close`. The `close` event comes a frame later, and a key that is pressed in
      // between would be lost.
      onCancel: onClose,
      // The dialog element itself is the target only if the user presses outside its content.
      onMouseDown: (event: MouseEvent) => {
        if (event.target === event.currentTarget) onClose();
      },
    },
    h('div', { class: 'dialog-content' }, h('h2', null, title), ...children),
  );
}
