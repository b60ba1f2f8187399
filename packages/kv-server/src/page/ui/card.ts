import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';

export interface CardOptions {
  readonly title: string;
  /** Small print beside the title. */
  readonly hint?: Child;
  /** Controls at the end of the title's row. */
  readonly actions?: readonly Child[];
  readonly class?: string;
}

/** A section of a view. It is an accessible region that is named after its title. */
export function card(
  { title, hint, actions, class: more = '' }: CardOptions,
  ...children: readonly Child[]
): VNode {
  return h(
    'section',
    { class: `card ${more}`, 'aria-label': title },
    h(
      'div',
      { class: 'card-head' },
      h('h2', null, title),
      hint === undefined ? null : h('p', { class: 'hint' }, hint),
      actions === undefined ? null : h('div', { class: 'actions' }, ...actions),
    ),
    ...children,
  );
}
