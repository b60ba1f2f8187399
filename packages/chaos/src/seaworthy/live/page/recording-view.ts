import { card, clusterCard, eventsCard, h, logsCard } from '@seaworthy/kv-server/live/page';
import type { VNode } from 'preact';

/** Takes the place of a view that acts on the live cluster, for as long as a recording is open. */
export function recordingView(): VNode {
  const text =
    'The faults, the verdict and the lesson belong to the live cluster. Close the file to return to them.';
  return h(
    'div',
    { class: 'workbench' },
    h(
      'div',
      { class: 'workbench-side' },
      card({ title: 'A recording is open' }, h('p', null, text)),
      eventsCard(),
    ),
    h('div', { class: 'workbench-cluster' }, clusterCard(), logsCard()),
  );
}
