import { LOGO_PATH, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { loggedInAs } from '../api.ts';
import { h } from '../element.ts';
import { headlineOf } from '../headline.ts';
import { hrefOf } from '../router.ts';
import { shown } from '../state.ts';
import { button } from '../ui/index.ts';
import type { View } from '../view.ts';
import { open } from './palette.ts';

/** The product, the cluster and its health, and the links to the views. */
export function header(views: readonly View[], current: View, addition: VNode | null): VNode {
  const { frame } = shown.value;
  const logo = h('svg', { viewBox: '0 0 24 24', 'aria-hidden': 'true' }, h('path', { d: LOGO_PATH }));
  return h(
    'header',
    { class: 'masthead' },
    h(
      'div',
      { class: 'masthead-row' },
      h('a', { class: 'brand', href: hrefOf('overview') }, logo, 'Seaworthy'),
      h('p', { class: 'headline', 'aria-live': 'polite' }, frame === null ? '' : headlineOf(frame)),
      h(
        'div',
        { class: 'masthead-end' },
        loggedInAs.value === null ? null : visible(loggedInAs.value),
        button('Commands', () => open('commands')),
      ),
    ),
    h(
      'div',
      { class: 'masthead-row views' },
      h(
        'nav',
        { 'aria-label': 'Views' },
        ...views.map(({ name, path }) =>
          h('a', { href: hrefOf(path), 'aria-current': name === current.name ? 'page' : undefined }, name),
        ),
      ),
      h('div', { class: 'masthead-end wide-only' }, addition),
    ),
  );
}
