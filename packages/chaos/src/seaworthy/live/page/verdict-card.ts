import { badge, button, card, h, hrefOf, isFile, moment, timeOfDay } from '@seaworthy/kv-server/live/page';
import { count, plural, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import type { LiveVerdict } from '../checked-load.ts';
import { faultStatus, injectFault } from './fault-feed.ts';

const MAX_VIOLATIONS = 5;
/**
 * Matches an operation's history index in a message. The live page does not keep the history that the index refers to.
 */
const POSITION = / \(index [^)]*\)/g;

/** How many operations were checked, and since which reset, if any. */
function judged({ operations, since }: LiveVerdict): string {
  const when = since === null ? '' : ` since the reset at ${timeOfDay(since)}`;
  return `${count(operations)} operations${when}`;
}

export function verdictCard(verdict: LiveVerdict): VNode {
  const { invalid, open, perSecond, p99Ms, wasEdited } = verdict;
  const title = moment.value === null ? 'Verdict' : 'Verdict now';
  const latency = p99Ms === null ? '' : `, p99 ${count(Math.ceil(p99Ms))} ms`;
  const unchecked = open === 0 ? '' : `; ${count(open)} not checked yet`;
  if (invalid.length === 0)
    return card(
      { title, class: 'verdict-card', hint: badge('good', 'Linearizable') },
      h('p', null, `${judged(verdict)}, linearizable.`),
      h('p', { class: 'hint' }, `${count(perSecond)} operations succeed per second${latency}${unchecked}.`),
      wasEdited
        ? h('p', { class: 'hint' }, 'The clients moved to new keys, so your edit is not checked.')
        : null,
    );
  return card(
    {
      title,
      class: 'verdict-card',
      hint: h('span', { role: 'alert' }, badge('bad', 'Not linearizable')),
      actions: [button('Heal all and reset the verdict', () => void injectFault({ do: 'begin-anew' }))],
    },
    h(
      'ul',
      { class: 'violations-found', tabIndex: 0, 'aria-label': 'Responses that contradict each other' },
      ...invalid
        .slice(0, MAX_VIOLATIONS)
        .map(({ key, why }) =>
          h('li', { key }, h('b', null, visible(key)), `: ${visible(why.replaceAll(POSITION, ''))}`),
        ),
    ),
  );
}

/** The verdict in a few words, for the page header. */
export function verdictBadge(): VNode | null {
  const invalid = faultStatus.value?.verdict.invalid;
  if (invalid === undefined || isFile.value) return null;
  const when = moment.value === null ? '' : 'Now: ';
  return h(
    'a',
    { class: 'verdict-badge', href: hrefOf('faults') },
    invalid.length === 0
      ? badge('good', `${when}Linearizable`)
      : badge('bad', `${when}Not linearizable for ${plural(invalid.length, 'key')}`),
  );
}
