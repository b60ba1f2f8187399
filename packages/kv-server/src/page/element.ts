import { h as create, type VNode } from 'preact';

/** What an element may hold: strings are shown as they are, and can never become markup. */
type Child = VNode | string | number | null | undefined;

/** An element with its properties and children. */
export function h(
  name: string,
  properties: Readonly<Record<string, unknown>> | null,
  ...children: readonly Child[]
): VNode {
  return create(name, properties, ...children);
}
