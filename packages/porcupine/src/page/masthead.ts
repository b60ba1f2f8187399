import { h, svg } from './dom.ts';

/** The product's logo, a sailing boat, as an SVG path in a box of 24 × 24. */
export const LOGO_PATH = 'M13 1c4.5 3.5 7 8.5 7.5 14H13zM11 5v10H4zM1.5 17h21c-1 3-3 5-6 5h-9c-3 0-5-2-6-5z';

/**
 * The bar at the top of a page. It shows the product name, the subject of the page, and some small print at the end.
 */
export function masthead(subject: string, ...smallPrint: readonly string[]): HTMLElement {
  const logo = svg('svg', { viewBox: '0 0 24 24', 'aria-hidden': 'true' }, svg('path', { d: LOGO_PATH }));
  return h(
    'header',
    { class: 'masthead' },
    h(
      'div',
      { class: 'masthead-row' },
      h('span', { class: 'brand' }, logo, 'Seaworthy'),
      h('span', { class: 'masthead-subject' }, subject),
      h('span', { class: 'masthead-end small-print' }, ...smallPrint.map((text) => h('span', {}, text))),
    ),
  );
}
