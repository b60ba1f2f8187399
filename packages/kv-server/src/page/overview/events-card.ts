import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { firstAfter } from '../first-after.ts';
import { timeOfDay } from '../format.ts';
import type { FormattedEvent } from '../recording.ts';
import { moment, play, shown } from '../state.ts';
import { card, emptyState } from '../ui/index.ts';

/** Explanations of event types, for users new to Raft. */
const MEANINGS: Readonly<Record<string, string>> = {
  deed: 'This was done to the cluster on purpose.',
  role: 'One node leads and orders all writes. When its heartbeats stop, the followers hold a pre-vote and then elect another leader in a new term.',
  voted:
    'A node has one vote in each term, and gives it only to a candidate whose log is at least as new as its own. So the winner has every committed entry.',
  truncated:
    'These entries were never committed, so no client got an acknowledgement. The new leader’s entries replace them.',
  'snapshot-taken':
    'A snapshot holds the state that the log led to. The log up to there is no longer needed.',
  'snapshot-installed':
    'The entries that this node lacked were no longer in the leader’s log, so it got the whole state.',
  configuration: 'The list of members is part of the log, so all nodes change it at the same point.',
  'transfer-started':
    'A leader that is about to stop hands over to a follower, so that clients do not wait for an election timeout.',
  started: 'A node reads its log, term and vote from disk, and resumes where it stopped.',
};
const SHOWN_EVENTS = 60;
/** The replay of an election starts slightly before the election, and runs a hundred times slower than real time. */
const RUN_UP_MS = 10;
const SLOWLY = 0.01;
const SAME_ELECTION_MS = 300;

/** The events up to the moment that is shown, the newest first. `--events-height` limits the list's height. */
export function eventsCard(): VNode {
  const { recording, at } = shown.value;
  const end = firstAfter(recording.formatted, at);
  const events = recording.formatted.slice(Math.max(0, end - SHOWN_EVENTS), end);
  return card(
    { title: 'What happened', class: 'events-card' },
    events.length === 0
      ? emptyState('No events yet', 'Elections, snapshots and changes of the members appear here.')
      : h(
          'div',
          { role: 'log', class: 'events', tabIndex: 0, 'aria-label': 'Events' },
          h('ol', null, ...events.toReversed().map((event) => row(event, events))),
        ),
  );
}

/** The start of the election that the event at `at` belongs to. */
function beginOf(formatted: readonly FormattedEvent[], at: number): number {
  return formatted
    .filter((each) => each.isElection && each.at <= at)
    .reduceRight((begin, each) => (begin - each.at < SAME_ELECTION_MS ? each.at : begin), at);
}

function row({ at, node, text, type, isElection }: FormattedEvent, events: readonly FormattedEvent[]): VNode {
  const replay = (): void => {
    play(beginOf(events, at) - RUN_UP_MS, SLOWLY);
    // The replay is drawn in the picture, which may be off screen.
    document.querySelector('.cluster-card')?.scrollIntoView({ block: 'nearest' });
  };
  return h(
    'li',
    { key: `${at} ${node} ${text}` },
    h(
      'button',
      { class: 'link event-time', onClick: () => (moment.value = at), title: 'Show this moment' },
      timeOfDay(at, true),
    ),
    h(
      'div',
      null,
      h('b', null, visible(node)),
      ` ${visible(text)} `,
      isElection ? h('button', { class: 'link', onClick: replay }, 'replay slowly') : null,
    ),
    MEANINGS[type] === undefined
      ? null
      : h(
          'details',
          null,
          h('summary', { 'aria-label': 'What this means', title: 'What this means' }, '?'),
          h('p', { class: 'hint' }, MEANINGS[type]),
        ),
  );
}
