import type { VNode } from 'preact';

import { h } from '../element.ts';

export interface ButtonOptions {
  /** Use `primary` for the main action of a form, and `danger` for destructive actions. */
  readonly kind?: 'primary' | 'danger' | 'quiet';
  /** Why the button is disabled, shown as its tooltip; null or absent if it is enabled. */
  readonly disabledBecause?: string | null;
  /** If set, the button is a toggle with this state. */
  readonly isPressed?: boolean;
  /** The name for screen readers, for a button whose text alone is ambiguous. */
  readonly label?: string;
}

/** A button that calls `act`, or submits its form. */
export function button(
  text: string,
  act: ((event: MouseEvent) => void) | 'submit',
  { kind, disabledBecause = null, isPressed, label }: ButtonOptions = {},
): VNode {
  return h(
    'button',
    {
      type: act === 'submit' ? 'submit' : 'button',
      class: isPressed === undefined ? kind : 'chip',
      disabled: disabledBecause !== null,
      title: disabledBecause ?? '',
      'aria-pressed': isPressed,
      'aria-label': label,
      onClick: act === 'submit' ? undefined : act,
    },
    text,
  );
}
