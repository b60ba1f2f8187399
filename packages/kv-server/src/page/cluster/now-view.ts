import { count, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { isOfElection } from '../../health/message-ring.ts';
import { h } from '../element.ts';
import { ago, timeOfDay } from '../format.ts';
import { isSilent, summaryOf } from '../headline.ts';
import { sentenceOf } from './message-labels.ts';
import type { Sent } from '../message-log.ts';
import { numbers } from '../overview/numbers.ts';
import type { Frame, NodeSample, FormattedEvent } from '../recording.ts';
import { ring } from './ring.ts';
import { moment, play, shown, speed } from '../state.ts';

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
const MOST_SENT = 16;
/**
 * How long a message stays visible: in screen time during a replay, in recorded time when paused, and live.
 */
const SEEN_MS = 500;
const STILL_MS = 2;
const LIVE_MS = 1_000;
/** An election's replay starts slightly before it and runs a hundred times slower. */
const RUN_UP_MS = 10;
const SLOWLY = 0.01;
const SAME_ELECTION_MS = 300;
/** Entries of the log that are shown. */
const SHOWN_ENTRIES = 120;

export function nowView(): VNode {
  const { frame, recording, at } = shown.value;
  if (frame === null) return h('p', { class: 'hint' }, 'Connecting to the cluster…');
  const sent = justSent();
  const formatted = recording.formatted.filter((each) => each.at <= at).slice(-SHOWN_EVENTS);
  return h(
    'div',
    { class: 'now' },
    h('section', { class: 'card', 'aria-label': 'The nodes' }, ring(frame, sent), messageList(sent)),
    h(
      'section',
      { class: 'card', 'aria-label': 'Raft logs' },
      h('h2', null, 'Logs'),
      logs(frame),
      h(
        'p',
        { class: 'hint' },
        'The newest entries, the last one on the right. A colour stands for a term, the black line for the commit index, a dotted one for the applied index if it lags, and the red one for a snapshot.',
      ),
      numbers(frame, recording),
    ),
    h('section', { class: 'card words' }, h('h2', null, 'What happened'), eventList(formatted)),
  );
}

/** The messages to draw: all in slow motion or when paused, otherwise only election messages. */
function justSent(): readonly Sent[] {
  const { recording, at } = shown.value;
  const isPast = moment.value !== null;
  const lastsMs = !isPast ? LIVE_MS : speed.value === 0 ? STILL_MS : SEEN_MS * speed.value;
  const sent = recording.messages.between(at - lastsMs, at);
  const isSlow = isPast && speed.value < 0.5;
  return (isSlow ? sent : sent.filter(isOfElection)).slice(-MOST_SENT);
}

function messageList(sent: readonly Sent[]): VNode | null {
  if (moment.value === null) return null;
  return h(
    'ul',
    { class: 'sent', 'aria-label': 'Messages at this moment' },
    ...sent
      .slice(-8)
      .map((message) => h('li', { key: `${message.from} ${message.number}` }, visible(sentenceOf(message)))),
  );
}

function logs(frame: Frame): VNode {
  const samples = [...frame.nodes].sort(([a], [b]) => (a < b ? -1 : 1));
  const end = Math.max(1, ...samples.map(([, { look }]) => look?.status.last ?? 0));
  const start = Math.max(0, end - SHOWN_ENTRIES);
  const { leader } = summaryOf(frame);
  return h(
    'table',
    { class: 'logs' },
    h(
      'thead',
      { class: 'visually-hidden' },
      h('tr', null, ...['node', 'log', 'state'].map((name) => h('th', null, name))),
    ),
    h(
      'tbody',
      null,
      ...samples.map(([node, sample]) =>
        h(
          'tr',
          { key: node },
          h('th', { scope: 'row' }, node, node === leader ? ' ★' : ''),
          h('td', null, strip(sample, start, end)),
          h('td', { class: 'hint' }, stateOf(sample, end, frame.at)),
        ),
      ),
    ),
  );
}

function stateOf(sample: NodeSample, end: number, now: number): string {
  const { look, silentSince } = sample;
  if (isSilent(sample, now)) return `no response for ${ago(now - (silentSince ?? now))}`;
  if (look === null) return visible(sample.why);
  const behind = end - look.status.last;
  const open = look.status.last - look.status.commit;
  if (behind > 0) return `${count(behind)} behind`;
  return open > 0 ? `${count(open)} not committed yet` : 'up to date';
}

/** Entries from `start` to `end`, coloured by their terms; what is not committed is hatched. */
function strip({ look }: NodeSample, start: number, end: number): VNode {
  const width = end - start;
  if (look === null) return h('svg', { class: 'strip', viewBox: `0 0 ${width} 10` });
  const { last, commit, applied, snapshot } = look.status;
  const blocks = look.terms.flatMap(([first, term], position) => {
    const next = look.terms[position + 1]?.[0] ?? last + 1;
    const from = Math.max(first - 1, start);
    const to = Math.min(next - 1, last);
    return to <= from ? [] : [{ term, x: from - start, length: to - from }];
  });
  const thin = width / 250;
  const mark = (index: number, kind: string): VNode | null =>
    index <= start
      ? null
      : h('rect', { class: kind, x: index - start - thin / 2, y: 0, width: thin, height: 10 });
  return h(
    'svg',
    {
      class: 'strip',
      viewBox: `0 0 ${width} 10`,
      preserveAspectRatio: 'none',
      role: 'img',
      'aria-label': `log up to ${last}, committed up to ${commit}, applied up to ${applied}`,
    },
    ...blocks.map(({ term, x, length }) =>
      h(
        'rect',
        { class: `term${term % 6}`, x, y: 1, width: length, height: 8 },
        h('title', null, `term ${term}`),
      ),
    ),
    last > commit
      ? h('rect', {
          class: 'open',
          x: Math.max(0, commit - start),
          y: 1,
          width: last - Math.max(commit, start),
          height: 8,
        })
      : null,
    mark(snapshot, 'mark-snapshot'),
    mark(commit, 'mark-commit'),
    // The applied index usually equals the commit index, so it is drawn only when it lags.
    applied < commit ? mark(applied, 'mark-applied') : null,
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
