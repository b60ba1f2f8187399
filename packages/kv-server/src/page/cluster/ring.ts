import type { VNode } from 'preact';

import { isOfElection } from '../../health/message-ring.ts';
import { h } from '../element.ts';
import { inWords, isSilent, summaryOf } from '../headline.ts';
import { labelOf } from './message-labels.ts';
import type { Sent } from '../message-log.ts';
import type { Frame, NodeSample } from '../recording.ts';

const SIZE = 340;
const RADIUS = 112;
const NODE = 30;

interface Point {
  readonly x: number;
  readonly y: number;
}

/** Draws the nodes in a circle: shape shows the role, colour the term, and arrows the recent messages. */
export function ring(frame: Frame, messages: readonly Sent[]): VNode {
  const names = [...frame.nodes.keys()].sort();
  const points = new Map(
    names.map((name, position): [string, Point] => {
      const angle = (2 * Math.PI * position) / names.length - Math.PI / 2;
      const radius = names.length === 1 ? 0 : RADIUS;
      return [name, { x: SIZE / 2 + radius * Math.cos(angle), y: SIZE / 2 + radius * Math.sin(angle) }];
    }),
  );
  const { leader } = summaryOf(frame);
  return h(
    'svg',
    { class: 'ring', viewBox: `0 0 ${SIZE} ${SIZE}`, role: 'img', 'aria-label': inWords(frame) },
    ...(leader === null ? [] : links(frame, leader, points)),
    ...names.map((name) =>
      drawNode(
        name,
        frame.nodes.get(name) as NodeSample,
        points.get(name) as Point,
        frame.at,
        name === leader,
      ),
    ),
    ...messages.map((message) => arrow(message, points)),
  );
}

/** Lines from the leader to its peers, dashed for peers that do not respond. */
function links(frame: Frame, leader: string, points: ReadonlyMap<string, Point>): VNode[] {
  const from = points.get(leader);
  const peers = frame.nodes.get(leader)?.look?.status.peers ?? [];
  if (from === undefined) return [];
  return peers.flatMap(({ id, recentlyActive }) => {
    const to = points.get(id);
    if (to === undefined) return [];
    return h('line', {
      key: id,
      class: recentlyActive ? 'link-up' : 'link-down',
      x1: from.x,
      y1: from.y,
      x2: to.x,
      y2: to.y,
    });
  });
}

/** An arrow between two nodes' edges, offset so that opposite directions do not overlap. */
function arrow(message: Sent, points: ReadonlyMap<string, Point>): VNode | null {
  const [from, to] = [points.get(message.from), points.get(message.to)];
  if (from === undefined || to === undefined) return null;
  const length = Math.hypot(to.x - from.x, to.y - from.y) - 2 * NODE;
  const angle = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
  const isUpsideDown = Math.abs(angle) > 90;
  return h(
    'g',
    {
      key: `${message.from} ${message.number}`,
      class: `message ${isOfElection(message) ? 'of-election' : ''} ${message.granted === false ? 'refused' : ''}`,
      transform: `translate(${from.x} ${from.y}) rotate(${angle}) translate(${NODE} -6)`,
    },
    h('path', { d: `M0 0H${length}M${length - 7} -4L${length} 0L${length - 7} 4` }),
    h(
      'text',
      { transform: `translate(${length / 2} -4)${isUpsideDown ? ' rotate(180) translate(0 8)' : ''}` },
      labelOf(message),
    ),
  );
}

function drawNode(name: string, sample: NodeSample, { x, y }: Point, now: number, leads: boolean): VNode {
  const { look } = sample;
  const silent = look === null || isSilent(sample, now);
  const role = silent
    ? 'silent'
    : look.learners.includes(name)
      ? 'learner'
      : leads
        ? 'leader'
        : look.status.role;
  const term = look?.status.term ?? 0;
  return h(
    'g',
    {
      key: name,
      class: `node ${role} ${silent ? '' : `term${term % 6}`}`,
      transform: `translate(${x} ${y})`,
      'data-node': name,
    },
    shapeOf(role),
    silent || leads || role === 'learner' ? null : electionTimer(look.impatience),
    h('text', { class: 'name', y: 4 }, silent ? '?' : name),
    h(
      'text',
      { class: 'caption', y: NODE + (leads ? 20 : 12) },
      silent ? `${name} unresponsive` : `${role}, term ${term}`,
    ),
  );
}

/** An arc that empties as the election timeout runs out. `elapsed` is the share of it that has passed. */
function electionTimer(elapsed: number): VNode {
  const length = 2 * Math.PI * NODE;
  return h('circle', {
    class: 'patience',
    r: NODE,
    'stroke-dasharray': `${length * (1 - elapsed)} ${length}`,
    transform: 'rotate(-90)',
  });
}

function shapeOf(role: string): VNode {
  switch (role) {
    case 'leader':
      return h(
        'g',
        null,
        h('circle', { r: NODE + 5, class: 'outer' }),
        h('path', { d: starPath(NODE + 3, NODE - 7) }),
      );
    case 'learner':
      return h('rect', { x: -20, y: -20, width: 40, height: 40, rx: 4 });
    default:
      return h('circle', { r: NODE - 5 });
  }
}

function starPath(outer: number, inner: number): string {
  const points = Array.from({ length: 20 }, (_, position) => {
    const angle = (Math.PI * position) / 10 - Math.PI / 2;
    const radius = position % 2 === 0 ? outer : inner;
    return `${(radius * Math.cos(angle)).toFixed(1)} ${(radius * Math.sin(angle)).toFixed(1)}`;
  });
  return `M${points.join('L')}Z`;
}
