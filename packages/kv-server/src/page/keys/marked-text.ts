import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';
import { headOf, type Bytes } from './bytes.ts';
import { spell, type Kind } from './escapes.ts';

const NAME_BYTES = 200;

/**
 * Renders bytes as text. Invisible characters are shown as highlighted escapes, so that they look different from the
 * same letters in the data.
 */
export function markedText(bytes: Bytes, kind: Kind = 'value'): readonly Child[] {
  return spell(bytes, kind).map((piece, at) =>
    at % 2 === 0 ? piece : h('span', { class: 'escape' }, piece),
  );
}

/**
 * Renders a key, or the last part of a key. A long name is shortened in the middle, because keys often differ only at
 * the end.
 */
export function nameText(name: Bytes, most: number = NAME_BYTES): VNode {
  const properties = { class: 'key-name', dir: 'ltr' };
  if (name.length <= most) return h('span', properties, ...markedText(name, 'name'));
  const tail = name.slice(headOf(name, name.length - most / 4).length);
  const gap = h('span', { class: 'escape' }, '…');
  return h(
    'span',
    properties,
    ...markedText(headOf(name, most / 2), 'name'),
    gap,
    ...markedText(tail, 'name'),
  );
}
