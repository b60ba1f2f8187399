import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';

/** A placeholder for missing content. It says what is missing, why, and what the user can do. */
export function emptyState(title: string, text?: Child, ...actions: readonly Child[]): VNode {
  return h(
    'div',
    { class: 'empty-state' },
    h('p', { class: 'empty-title' }, title),
    text === undefined ? null : h('p', null, text),
    ...actions,
  );
}
