import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';

/** The colour of a state. */
export type Tone = 'neutral' | 'info' | 'good' | 'warn' | 'bad';

/** A state in a word or two. */
export function badge(tone: Tone, ...children: readonly Child[]): VNode {
  return h('span', { class: `badge tone-${tone}` }, ...children);
}

/** A message across its container. Screen readers announce a bad one at once. */
export function notice(tone: Tone, ...children: readonly Child[]): VNode {
  return h('div', { class: `notice tone-${tone}`, role: tone === 'bad' ? 'alert' : 'status' }, ...children);
}

/** The class that gives an element the colours of a Raft term. */
export function termClass(term: number): string {
  return `term${term % 6}`;
}
