import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { timeOfDay } from '../format.ts';
import { numbers } from '../overview/numbers.ts';
import type { FormattedEvent } from '../recording.ts';
import { moment, play, shown } from '../state.ts';
import { card } from '../ui/index.ts';
import { clusterCard } from './cluster-card.ts';
import { logsCard } from './logs-card.ts';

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
/** An election's replay starts slightly before it and runs a hundred times slower. */
const RUN_UP_MS = 10;
const SLOWLY = 0.01;
const SAME_ELECTION_MS = 300;

export function nowView(): VNode {
  const { frame, recording } = shown.value;
  return h(
    'div',
    { class: 'stack' },
    clusterCard(),
    logsCard(),
    frame === null ? null : numbers(frame, recording),
    eventsCard(),
  );
}

export function eventsCard(): VNode {
  const { recording, at } = shown.value;
  return card(
    { title: 'What happened' },
    eventList(recording.formatted.filter((each) => each.at <= at).slice(-SHOWN_EVENTS)),
  );
}

/** The start of the election that the event at `at` belongs to. */
function beginOf(formatted: readonly FormattedEvent[], at: number): number {
  return formatted
    .filter((each) => each.isElection && each.at <= at)
    .reduceRight((begin, each) => (begin - each.at < SAME_ELECTION_MS ? each.at : begin), at);
}

function eventList(formatted: readonly FormattedEvent[]): VNode {
  if (formatted.length === 0) return h('p', { class: 'hint' }, 'Nothing yet.');
  return h(
    'ol',
    { role: 'log', class: 'told', tabIndex: 0 },
    ...[...formatted]
      .reverse()
      .map(({ at, node, text, type, isElection }) =>
        h(
          'li',
          { key: `${at} ${node} ${text}` },
          h(
            'button',
            { class: 'link', onClick: () => (moment.value = at), title: 'Show this moment' },
            timeOfDay(at, true),
          ),
          ' ',
          h('b', null, node),
          ` ${visible(text)} `,
          isElection
            ? h(
                'button',
                { class: 'link', onClick: () => play(beginOf(formatted, at) - RUN_UP_MS, SLOWLY) },
                'replay slowly',
              )
            : null,
          MEANINGS[type] === undefined
            ? null
            : h(
                'details',
                { class: 'meaning' },
                h('summary', { 'aria-label': 'What this means' }, '?'),
                MEANINGS[type],
              ),
        ),
      ),
  );
}
