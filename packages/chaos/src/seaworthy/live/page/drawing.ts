import { h } from '@seaworthy/kv-server/live/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { injectFault } from './fault-feed.ts';

/** The line that the user is dragging from a node to the pointer; null if there is none. */
const line = signal<{
  readonly node: string;
  readonly from: readonly [x: number, y: number];
  readonly to: readonly [x: number, y: number];
} | null>(null);

/** The node at a point of the viewport. */
function nodeAt(x: number, y: number): string | null {
  return document.elementFromPoint(x, y)?.closest('[data-node]')?.getAttribute('data-node') ?? null;
}

function begin(event: PointerEvent): void {
  const { clientX: x, clientY: y } = event;
  const node = nodeAt(x, y);
  if (node === null) return;
  // Otherwise dragging would select text, or scroll the page on a touch screen.
  event.preventDefault();
  line.value = { node, from: [x, y], to: [x, y] };
}

function move({ clientX, clientY }: PointerEvent): void {
  if (line.value !== null) line.value = { ...line.value, to: [clientX, clientY] };
}

function end({ clientX, clientY, shiftKey }: PointerEvent): void {
  const from = line.value?.node;
  line.value = null;
  const to = nodeAt(clientX, clientY);
  if (from !== undefined && to !== null && to !== from)
    void injectFault({ do: 'cut', from, to, both: !shiftKey });
}

/** Wraps a picture of nodes, so that dragging a line between two nodes cuts their link. */
export function drawing(picture: VNode): VNode {
  const now = line.value;
  return h(
    'div',
    {
      class: 'drawing',
      onPointerDown: begin,
      onPointerMove: move,
      onPointerUp: end,
      onPointerCancel: () => (line.value = null),
    },
    picture,
    now === null
      ? null
      : h(
          'svg',
          { class: 'drawn', 'aria-hidden': 'true' },
          h('line', { x1: now.from[0], y1: now.from[1], x2: now.to[0], y2: now.to[1] }),
        ),
  );
}
