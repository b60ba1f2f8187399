import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import type { Faults } from '../../api/live/live-feed.ts';
import { h } from '../element.ts';
import { isSilent } from '../headline.ts';
import type { Frame, NodeSample } from '../recording.ts';
import { termClass } from '../ui/index.ts';
import type { NodeSize, PlacedNode } from './layout.ts';

const QUESTION_MARK = 'M-5 -4A5 5 0 1 1 2 0.6Q0 1.5 0 3.5M0 8V8.1';
/** The states of a node that has no current report, each with the path of its symbol. */
const SYMBOLS: Readonly<Record<string, string>> = {
  killed: 'M-7 -7L7 7M7 -7L-7 7',
  paused: 'M-4 -7V7M4 -7V7',
  unresponsive: QUESTION_MARK,
  unknown: QUESTION_MARK,
};
/** The number of digits of a term that fit into a node's shape. */
const MAX_DIGITS = 3;

/** A node's role or, if it has no current report, whether it is killed, paused, unresponsive or unknown. */
export function roleOf(frame: Frame, name: string, faults: Faults | null): string {
  if (faults?.killed.includes(name) === true) return 'killed';
  if (faults?.paused.includes(name) === true) return 'paused';
  const sample = frame.nodes.get(name) as NodeSample;
  if (sample.look === null && sample.silentSince === null) return 'unknown';
  if (sample.look === null || isSilent(sample, frame.at)) return 'unresponsive';
  return sample.look.learners.includes(sample.look.status.node) ? 'learner' : sample.look.status.role;
}

export function isDown(role: string): boolean {
  return role in SYMBOLS;
}

interface NodeBoxOptions {
  readonly name: string;
  readonly role: string;
  readonly sample: NodeSample;
  readonly place: PlacedNode;
  readonly size: NodeSize;
}

/** Draws a node: its shape shows the role, and its colour the term. */
export function nodeBox({ name, role, sample: { look }, place, size }: NodeBoxOptions): VNode {
  const { x, y, width, height, label } = place;
  const { radius, nameFont } = size;
  const term = String(look?.status.term ?? 0);
  const hasTimer = !isDown(role) && role !== 'leader' && role !== 'learner';
  return h(
    'g',
    {
      key: name,
      class: `node ${role} ${isDown(role) ? 'down' : termClass(Number(term))}`,
      style: { transform: `translate(${x}px, ${y}px)` },
      'data-node': name,
    },
    h('title', null, `${visible(name)}: ${role}${isDown(role) ? '' : `, term ${term}`}`),
    h('rect', { class: 'node-box', x: -width / 2, y: -height / 2, width, height, rx: 10 }),
    h(
      'g',
      { transform: `translate(0 ${radius + 7 - height / 2})` },
      shapeOf(role, radius),
      hasTimer ? electionTimer(look?.impatience ?? 0, radius) : null,
      ...(isDown(role)
        ? [h('path', { class: 'node-symbol', d: SYMBOLS[role] })]
        : [
            h('text', { class: 'node-term-word', y: -4 }, 'term'),
            h(
              'text',
              {
                class: 'node-term',
                y: 10,
                ...(term.length > MAX_DIGITS ? { textLength: 28, lengthAdjust: 'spacingAndGlyphs' } : {}),
              },
              term,
            ),
          ]),
    ),
    h('text', { class: 'node-name', y: height / 2 - 12 - nameFont, 'font-size': nameFont }, visible(label)),
    h('text', { class: 'node-role', y: height / 2 - 9, 'font-size': nameFont - 1 }, role),
  );
}

/** An arc that empties as the election timeout runs out. `elapsed` is the share of it that has passed. */
function electionTimer(elapsed: number, radius: number): VNode {
  return h('circle', {
    class: 'election-timer',
    r: radius,
    pathLength: 1,
    'stroke-dasharray': `${Math.max(0, 1 - elapsed)} 1`,
    transform: 'rotate(-90)',
  });
}

function shapeOf(role: string, radius: number): VNode {
  if (role === 'leader') return h('path', { class: 'node-shape', d: starPath(radius + 3, radius - 3) });
  const half = radius - 4;
  return role === 'learner'
    ? h('rect', { class: 'node-shape', x: -half, y: -half, width: 2 * half, height: 2 * half, rx: 4 })
    : h('circle', { class: 'node-shape', r: half });
}

function starPath(outer: number, inner: number): string {
  const points = Array.from({ length: 20 }, (_, position) => {
    const angle = (Math.PI * position) / 10 - Math.PI / 2;
    const radius = position % 2 === 0 ? outer : inner;
    return `${(radius * Math.cos(angle)).toFixed(1)} ${(radius * Math.sin(angle)).toFixed(1)}`;
  });
  return `M${points.join('L')}Z`;
}
