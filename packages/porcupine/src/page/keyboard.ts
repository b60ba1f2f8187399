import { h } from './dom.ts';
import type { OperationPane } from './operation-pane.ts';
import type { Pane } from './pane.ts';

/** Keys, and what they do. */
export type KeyHelp = readonly (readonly [keys: string, does: string])[];

type Acts = Readonly<Record<string, () => void>>;

/** The keys that zoom, pan and unpin. */
export function viewKeys(pane: Pane<unknown>): Acts {
  const { view } = pane;
  return {
    '+': () => pane.show(view.zoomed(0.5)),
    '=': () => pane.show(view.zoomed(0.5)),
    '-': () => pane.show(view.zoomed(2)),
    _: () => pane.show(view.zoomed(2)),
    ArrowLeft: () => view.show(view.panned(-0.1)),
    ArrowRight: () => view.show(view.panned(0.1)),
    PageUp: () => pane.show(view.panned(-0.9)),
    PageDown: () => pane.show(view.panned(0.9)),
    Home: () => pane.show(view.whole),
    Escape: () => pane.unpin(),
  };
}

/** The keys that step through the operations. */
export function stepKeys(pane: OperationPane<{ readonly kind: string }>): Acts {
  return {
    ArrowUp: () => pane.changeRow(-1),
    ArrowDown: () => pane.changeRow(1),
    n: () => pane.step(1),
    p: () => pane.step(-1),
  };
}

/** Runs the action for each key that is pressed while the element has the focus. */
export function attachKeys(element: HTMLElement, acts: Acts): void {
  element.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const act = acts[event.key] ?? acts[event.key.toLowerCase()];
    if (act === undefined) return;
    event.preventDefault();
    act();
  });
}

/** Creates the table of keyboard shortcuts. The canvases refer to it as their accessible description. */
export function keyTable(keys: KeyHelp): HTMLElement {
  return h(
    'details',
    { class: 'keys', id: 'keys' },
    h('summary', {}, 'Keyboard shortcuts'),
    h('dl', {}, ...keys.flatMap(([key, does]) => [h('dt', {}, key), h('dd', {}, does)])),
  );
}
