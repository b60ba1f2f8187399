import { h as create, type VNode } from 'preact';

/** A child of an element. Strings are rendered as text, never as markup. */
export type Child = VNode | string | number | null | undefined;

/** An element with its properties and children. */
export function h(
  name: string,
  properties: Readonly<Record<string, unknown>> | null,
  ...children: readonly Child[]
): VNode {
  return create(name, properties, ...children);
}
