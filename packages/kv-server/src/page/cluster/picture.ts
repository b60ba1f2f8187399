import type { VNode } from 'preact';

import type { Faults } from '../../api/live/live-feed.ts';
import { isOfElection } from '../../health/message-ring.ts';
import { h } from '../element.ts';
import { inWords, nameIn } from '../headline.ts';
import type { Sent } from '../message-log.ts';
import type { Frame, NodeSample } from '../recording.ts';
import type { Path, Point } from './geometry.ts';
import { layOut, TITLE_FONT, type Layout, type PlacedNode, type Side } from './layout.ts';
import { labelOf } from './message-labels.ts';
import { isDown, nodeBox, roleOf } from './node-box.ts';
import { joins, LABEL_FONT, MARK_SIZE, pathBetween, routeCuts, routeMessages } from './routes.ts';
import type { Arrow, BrokenLink } from './routes.ts';
import { namesOf, sidesOf } from './sides.ts';

export interface PictureOptions {
  readonly frame: Frame;
  readonly faults: Faults | null;
  readonly messages: readonly Sent[];
  readonly width: number;
  /** The desired height. The picture becomes taller if its nodes need more space. */
  readonly height: number;
}

/** The space that a divider's label takes, in pixels. */
const DIVIDER_MARK = 22;

/** Draws the nodes, the leader's links, the cuts and the messages, in pixels of the screen. */
export function picture({ frame, faults, messages, width, height }: PictureOptions): VNode {
  const sides = sidesOf(frame, faults);
  const layout = layOut(sides, width, height);
  const broken = routeCuts(layout, faults?.cut ?? []);
  const arrows = routeMessages(
    layout,
    broken,
    messages.map((each) => ({ ...each, to: nameIn(frame.nodes, each.to) })),
    labelOf,
  );
  // When this key changes, the lines are created anew and fade in while the nodes move to their new places.
  const arrangement = sides.map(({ nodes }) => nodes.join(' ')).join('|');
  return h(
    'svg',
    {
      viewBox: `0 0 ${layout.width} ${layout.height}`,
      role: 'img',
      'aria-label': [inWords(frame), ...cutsInWords(sides, broken)].join('. '),
    },
    h(
      'g',
      { key: `lines ${arrangement}`, class: 'lines' },
      ...layout.dividers.map((ends) => divider(ends, faults !== null)),
      ...layout.titles.map(({ x, y, text }) =>
        h('text', { class: 'side-title', x, y: y + 4, 'font-size': TITLE_FONT }, text),
      ),
      ...leaderLinks(frame, faults, layout, broken),
      ...broken.map(brokenLink),
      ...arrows.map(arrow),
      ...broken.map(({ mark }) => cutMark(mark, MARK_SIZE)),
      ...arrows.map(arrowLabel),
    ),
    h(
      'g',
      { key: 'nodes' },
      ...namesOf(frame).map((name) =>
        nodeBox({
          name,
          role: roleOf(frame, name, faults),
          sample: frame.nodes.get(name) as NodeSample,
          place: layout.nodes.get(name) as PlacedNode,
          size: layout.size,
        }),
      ),
    ),
  );
}

function cutsInWords(sides: readonly Side[], broken: readonly BrokenLink[]): readonly string[] {
  return [
    ...(sides.length > 1 ? sides.map(({ title, nodes }) => `${title}: ${nodes.join(', ')}`) : []),
    ...broken.map(({ link: { from, to }, isOneWay }) =>
      isOneWay ? `Cut from ${from} to ${to}` : `Cut between ${from} and ${to}`,
    ),
  ];
}

function line(path: Path, kind: string): VNode {
  return h('polyline', { class: kind, points: path.map(({ x, y }) => `${x},${y}`).join(' ') });
}

function arrowhead(path: Path, kind: string): VNode {
  const [from, to] = path.slice(-2) as [Point, Point];
  const angle = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
  const transform = `translate(${to.x} ${to.y}) rotate(${angle})`;
  return h('path', { class: `arrowhead ${kind}`, d: 'M-8 -4.5L0 0L-8 4.5Z', transform });
}

/**
 * The line between two sides. If the faults are known, it is drawn as a cut. Otherwise, it only separates the nodes
 * that respond from those that do not.
 */
function divider([from, to]: readonly [Point, Point], isCut: boolean): VNode {
  if (!isCut) return line([from, to], 'divider');
  const [dx, dy] = from.x === to.x ? [0, DIVIDER_MARK / 2 + 3] : [DIVIDER_MARK / 2 + 1, 0];
  return h(
    'g',
    null,
    line([from, to], 'divider cut'),
    cutMark({ x: from.x + dx, y: from.y + dy }, DIVIDER_MARK),
  );
}

function cutMark({ x, y }: Point, size: number): VNode {
  return h(
    'g',
    { class: 'cut-mark', transform: `translate(${x} ${y}) scale(${size / 16})` },
    h('circle', { r: 8 }),
    h('path', { d: 'M-3 -3L3 3M3 -3L-3 3' }),
  );
}

/** Lines from each node that leads to the peers on its side, dashed for peers that do not respond. */
function leaderLinks(
  frame: Frame,
  faults: Faults | null,
  layout: Layout,
  broken: readonly BrokenLink[],
): VNode[] {
  return [...layout.nodes].flatMap(([name, from]) => {
    if (roleOf(frame, name, faults) !== 'leader') return [];
    return (frame.nodes.get(name)?.look?.status.peers ?? []).flatMap(({ id: member, recentlyActive }) => {
      const id = nameIn(frame.nodes, member);
      const to = layout.nodes.get(id);
      if (to === undefined || to === from || to.area !== from.area) return [];
      if (broken.some(({ link }) => joins(link, { from: name, to: id }))) return [];
      const isUp = recentlyActive && !isDown(roleOf(frame, id, faults));
      return line(pathBetween(layout, from, to), isUp ? 'peer-link' : 'peer-link idle');
    });
  });
}

/** A cut link. For a one-way cut, only the half between the sender and the mark is drawn as cut. */
function brokenLink({ halves: [first, second], isOneWay }: BrokenLink): VNode {
  return h(
    'g',
    null,
    line(first, 'cut-link'),
    line(second, isOneWay ? 'peer-link' : 'cut-link'),
    isOneWay ? arrowhead(first, 'cut') : null,
  );
}

function arrow({ path, message, isStopped }: Arrow<Sent>): VNode {
  const kinds = [
    isOfElection(message) && 'of-election',
    message.granted === false && 'refused',
    isStopped && 'stopped',
  ];
  return h(
    'g',
    { class: ['message', ...kinds.filter(Boolean)].join(' ') },
    line(path, ''),
    arrowhead(path, ''),
  );
}

function arrowLabel({ label }: Arrow<Sent>): VNode | null {
  if (label === null) return null;
  const { x, y, width, height, text } = label;
  return h(
    'g',
    { class: 'message-label' },
    h('rect', { x: x - width / 2, y: y - height / 2, width, height, rx: height / 2 }),
    h('text', { x, y: y + 3.5, 'font-size': LABEL_FONT }, text),
  );
}
