import type { VNode } from 'preact';

import { h } from '../element.ts';

/** A control under its label. For a plain `input`, pass its properties in place of the control. */
export function field(
  label: string,
  control: VNode | Readonly<Record<string, unknown>>,
  hint?: string,
): VNode {
  return h(
    'div',
    { class: 'field' },
    h(
      'label',
      null,
      h('span', null, label),
      'props' in control ? (control as VNode) : h('input', { class: 'input', ...control }),
    ),
    hint === undefined ? null : h('p', { class: 'hint' }, hint),
  );
}
