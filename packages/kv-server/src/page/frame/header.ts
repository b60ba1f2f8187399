import { LOGO_PATH, visible } from '@seaworthy/porcupine/page';
import { computed, type ReadonlySignal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { headlineOf } from '../headline.ts';
import { healthOf } from '../overview/health.ts';
import { hrefOf } from '../router.ts';
import { isFile, lostForMs, moment, shown } from '../state.ts';
import { badge } from '../ui/index.ts';
import type { View } from '../view.ts';
import { account } from './login.ts';
import { open } from './palette.ts';

const SEARCH_PATH = 'M7 2a5 5 0 1 0 0 10A5 5 0 0 0 7 2m3.6 8.6L14 14';

export const clusterName: ReadonlySignal<string | null> = computed(
  () =>
    [...(shown.value.recording.latest?.nodes.values() ?? [])].find(({ look }) => look !== null)?.look?.status
      .cluster ?? null,
);

/** The page's header, with the product name, the cluster's name and health, the user, and the links to the views. */
export function header(views: readonly View[], current: View, addition: VNode | null): VNode {
  const { frame } = shown.value;
  const logo = h('svg', { viewBox: '0 0 24 24', 'aria-hidden': 'true' }, h('path', { d: LOGO_PATH }));
  const cluster = clusterName.value;
  return h(
    'header',
    { class: 'masthead' },
    h(
      'div',
      { class: 'masthead-row' },
      h('a', { class: 'brand', href: hrefOf('overview') }, logo, h('span', null, 'Seaworthy')),
      cluster === null
        ? null
        : h(
            'span',
            { class: 'masthead-subject' },
            h('span', { class: 'wide-only' }, 'Cluster '),
            h('b', null, visible(cluster)),
          ),
      health(),
      // Screen readers do not announce the headline while the past is shown, because it would change with each step of
      // a replay.
      h(
        'p',
        { class: 'headline', 'aria-live': moment.value === null ? 'polite' : 'off' },
        frame === null ? '' : headlineOf(frame),
      ),
      h('div', { class: 'masthead-end' }, ...account(current), commandsButton()),
    ),
    h(
      'div',
      { class: 'masthead-row views' },
      h('nav', { 'aria-label': 'Views' }, ...views.map((each) => link(each, each === current))),
      h('div', { class: 'masthead-end wide-only' }, addition),
    ),
  );
}

/** The badge for the cluster's health. If the feed is lost, the badge says so instead of showing a stale "healthy". */
function health(): VNode {
  const { frame } = shown.value;
  if (isFile.value || moment.value !== null)
    return badge('neutral', `Past: ${frame === null ? 'Unknown' : healthOf(frame).label}`);
  if (frame === null)
    return lostForMs.value === null ? badge('neutral', 'Connecting') : badge('bad', 'Not connected');
  const { tone, label } = healthOf(frame);
  return badge(tone, label);
}

function link({ name, path }: View, isCurrent: boolean): VNode {
  return h(
    'a',
    {
      key: path,
      href: hrefOf(path),
      'aria-current': isCurrent ? 'page' : undefined,
      ref: isCurrent ? centre : null,
    },
    name,
  );
}

/**
 * Scrolls the current view's link into the centre. On a phone, the links scroll sideways, and the current link must
 * stay visible.
 */
function centre(link: HTMLElement | null): (() => void) | undefined {
  if (link === null) return undefined;
  const observer = new ResizeObserver(() => {
    const list = link.parentElement;
    list?.scrollTo({ left: link.offsetLeft - (list.clientWidth - link.clientWidth) / 2 });
  });
  observer.observe(link.closest('header') ?? link);
  return () => observer.disconnect();
}

function commandsButton(): VNode {
  return h(
    'button',
    {
      class: 'commands-button',
      'aria-label': 'Commands',
      'aria-keyshortcuts': 'Control+K',
      onClick: () => open('commands'),
    },
    h('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, h('path', { d: SEARCH_PATH })),
    h('span', { class: 'wide-only' }, 'Commands'),
  );
}
