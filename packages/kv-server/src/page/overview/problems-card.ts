import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import type { Frame } from '../recording.ts';
import { hrefOf, route } from '../router.ts';
import { badge, card } from '../ui/index.ts';
import { problemsOf } from './problems.ts';

const WORDS = { bad: 'Critical', warn: 'Warning', info: 'Advice' } as const;

/** The problems that need attention, with their remedies. */
export function problemsCard(frame: Frame): VNode {
  const rows = problemsOf(frame).map(({ tone, title, text, concernsMembers }) =>
    row(
      badge(tone, WORDS[tone]),
      title,
      text,
      concernsMembers === true && route.value.path !== 'members'
        ? h('a', { href: hrefOf('members') }, 'Open Members')
        : null,
    ),
  );
  return card(
    { title: 'To do' },
    h(
      'ul',
      { class: 'problems' },
      ...(rows.length > 0
        ? rows
        : [row(badge('good', 'OK'), 'Nothing to do', 'All nodes respond and report no problems.', null)]),
    ),
  );
}

function row(level: VNode, title: string, text: string, link: VNode | null): VNode {
  return h(
    'li',
    null,
    level,
    h('div', null, h('b', null, visible(title)), h('p', null, visible(text), ' ', link)),
  );
}
