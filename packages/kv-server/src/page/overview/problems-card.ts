import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import type { Frame } from '../recording.ts';
import { hrefOf, route } from '../router.ts';
import { badge, card } from '../ui/index.ts';
import { problemsOf, type Problem } from './problems.ts';

const WORDS = { bad: 'Critical', warn: 'Warning', info: 'Advice' } as const;

/**
 * The problems that need attention, with their remedies. If `isOutdated` is set, an empty list does not mean that
 * all is well.
 */
export function problemsCard(frame: Frame, isOutdated: boolean): VNode {
  const problems = problemsOf(frame);
  const lost: Problem = {
    tone: 'warn',
    title: 'No news from this page’s server',
    text: 'Check that it runs and can be reached, or open the page of another node.',
  };
  const rows = (isOutdated ? [lost] : problems).map(({ tone, title, text, concernsMembers }) =>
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
