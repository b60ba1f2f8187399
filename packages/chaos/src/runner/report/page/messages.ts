import { h, section, svg } from '@seaworthy/porcupine/page';

import type { MessageExcerpt } from '../data.ts';
import * as format from './format.ts';
import { operationAt, operationsByIndex, type Model } from './model.ts';

type Message = MessageExcerpt['messages'][number];

const COLUMN = 48;
const ROW = 26;
/** A text that is longer than this may not fit into its row, so the user can expand it. */
const SHORT_TEXT = 60;

/** Sequence diagrams of the messages around the first violations; undefined if the run has none. */
export function makeMessages(model: Model): HTMLElement | undefined {
  const { messages: excerpts = [] } = model.data;
  if (excerpts.length === 0) return undefined;
  return section(
    'messages',
    'Messages',
    'The messages that each node involved in a violation sent and received. They are listed in the order of sending, which may differ from the order of arrival. Shaded rows overlap an operation of the violation in time, and marked rows contain one of its values. Click a message to see all of it. messages.tsv lists all messages.',
    ...excerpts.flatMap((excerpt) => [h('h3', {}, titleOf(model, excerpt)), drawExcerpt(excerpt)]),
  );
}

function titleOf(model: Model, { node, subject }: MessageExcerpt): string {
  if (typeof subject === 'string') return `Before ${format.clip(format.visible(subject), 100)}`;
  const [number] = operationsByIndex(model, [subject]);
  return number === undefined
    ? node
    : `${node}, around ${format.clip(format.summary(operationAt(model, number)), 100)}`;
}

function drawExcerpt({ node, from, to, messages }: MessageExcerpt): HTMLElement {
  const others = [...new Set(messages.flatMap((message) => [message.from, message.to]))]
    .filter((name) => name !== node)
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const isClient = (name: string): boolean => /^c\d+$/.test(name);
  const names = [...others.filter(isClient), node, ...others.filter((name) => !isClient(name))];
  const size = { width: COLUMN * names.length, height: ROW };
  const xOf = (name: string): number => COLUMN * (names.indexOf(name) + 0.5);
  const rows = messages.map((message) =>
    h(
      'div',
      {
        class: `message${message.arrived === null ? ' lost' : ''}${message.sent >= from && message.sent <= to ? ' during' : ''}`,
      },
      h('span', {}, format.moment(message.sent, 1e5)),
      svg(
        'svg',
        { ...size, role: 'img', 'aria-label': `${message.from} to ${message.to}` },
        svg('path', { class: 'lifeline', d: names.map((name) => `M${xOf(name)} 0v${ROW}`).join('') }),
        svg('path', {
          class: 'arrow',
          d: arrow(xOf(message.from), xOf(message.to), message.arrived === null),
        }),
      ),
      h('span', {}, message.arrived === null ? 'lost' : format.moment(message.arrived, 1e5)),
      h('span', {}, describeDelay(message)),
      drawText(message),
    ),
  );
  const labels = svg(
    'svg',
    size,
    ...names.map((name) => svg('text', { x: xOf(name), y: ROW - 8 }, format.clip(name, 7))),
  );
  return h(
    'div',
    { class: 'sequence', attributes: { tabindex: '0' } },
    h('div', { class: 'message' }, h('span', {}, 'sent at'), labels, h('span', {}, 'arrived at')),
    ...rows,
  );
}

function drawText(message: Message): HTMLElement {
  const { carries } = message;
  const body = format.visible(bodyOf(message));
  const mark =
    carries === undefined ? [] : [h('mark', {}, format.clip(format.visible(carries), SHORT_TEXT)), ' '];
  const line = h('code', {}, ...mark, format.clip(body, 4 * SHORT_TEXT));
  if (body.length <= SHORT_TEXT && carries === undefined) return line;
  return h('details', {}, h('summary', {}, line), h('pre', {}, body));
}

/** The path of an arrow. The arrow of a lost message ends in a cross before it reaches the receiver. */
function arrow(from: number, to: number, isLost: boolean): string {
  const way = to > from ? 1 : -1;
  const line = from === to ? `M${from} 5h16V${ROW / 2}` : `M${from} ${ROW / 2}`;
  return isLost
    ? `${line}H${to - 12 * way}m-4 -4l8 8m0 -8l-8 8`
    : `${line}H${to}m${-7 * way} -4l${7 * way} 4l${-7 * way} 4`;
}

function describeDelay({ sent, arrived }: Message): string {
  return arrived !== null && arrived > sent ? `+${format.duration(arrived - sent)}` : '';
}

/**
 * Extracts the body of a message, since the diagram already shows the sender and the receiver. It uses regular
 * expressions, because a truncated message is not valid JSON.
 */
function bodyOf({ text }: Message): string {
  return text.replace(/^.*?"body"\s*:\s*/, '').replace(/(?:,\s*"(?:src|dest|id)"\s*:[^,{}]*)*}$/, '');
}
