import { h } from '../../page/index.ts';
import type { Context } from './context.ts';

/** Creates the legend. It explains only the colours and symbols that occur in the picture. */
export function makeLegend({ model }: Context): HTMLElement {
  const outcomes = new Set(model.outcome);
  const item = (mark: string, text: string, occurs = true): HTMLElement | false =>
    occurs && h('span', {}, h('span', { class: `mark ${mark}` }), text);
  const unplaced = model.placed.some((placed, i) => placed === 0 && model.outcome[i] === 0);
  const hasOrders = model.noun === 'operation';
  return h(
    'p',
    { class: 'legend' },
    item('mark-look', hasOrders ? 'read' : 'read-only'),
    item('mark-ok', hasOrders ? 'write' : 'writing'),
    item('mark-fail', 'fail: did not happen', outcomes.has(1)),
    item('mark-info', 'info: indeterminate', outcomes.has(2)),
    item('mark-unplaced', 'not linearized', unplaced),
    hasOrders && h('span', {}, h('span', { class: 'tick' }), 'linearization point'),
    hasOrders && h('span', {}, h('span', { class: 'line' }), 'order'),
    model.examples.some(({ edges }) => edges.length > 0) && h('span', {}, 'A → B: A must come before B'),
    model.violations.length > 0 && h('span', { class: 'cross' }, '× cannot come next'),
  );
}
