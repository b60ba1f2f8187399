import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';

/** The colour of a state. */
export type Tone = 'neutral' | 'info' | 'good' | 'warn' | 'bad';

/** A badge that shows a state in a word or two. */
export function badge(tone: Tone, ...children: readonly Child[]): VNode {
  return h('span', { class: `badge tone-${tone}` }, ...children);
}

/** A message that spans the width of its container. Screen readers announce it at once if its tone is `bad`. */
export function notice(tone: Tone, ...children: readonly Child[]): VNode {
  return h('div', { class: `notice tone-${tone}`, role: tone === 'bad' ? 'alert' : 'status' }, ...children);
}

/** The class that gives an element the colours of a Raft term. */
export function termClass(term: number): string {
  return `term${term % 6}`;
}
