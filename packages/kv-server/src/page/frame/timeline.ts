import { count } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { ago, timeOfDay } from '../format.ts';
import { summaryOf } from '../headline.ts';
import { diskMsAt, rateAt, writeMsAt } from '../overview/numbers.ts';
import type { Frame, Recording } from '../recording.ts';
import { close, isFile, moment, open, play, save, shift, shown, speed, STEP_MS, walk } from '../state.ts';

const WIDTH = 1_000;
/** The height of the bar of leaders; events are marked below it. */
const HEIGHT = 24;
const MARKS = 6;
/** Choosing a speed in the live view replays this much of the past. */
const BACK_MS = 10_000;
export const SPEEDS = [
  ['0', 'speed'],
  ['1', 'real time'],
  ['0.1', '10 × slower'],
  ['0.01', '100 × slower'],
  ['0.001', '1000 × slower'],
] as const;
/** Points of the lines of requests, writes and disks. */
const POINTS = 120;

/** Replays from the time shown or, in the live view, the last seconds. */
export function replay(wanted: number): void {
  const { recording, at } = shown.value;
  play(moment.value === null ? Math.max(recording.from, recording.to - BACK_MS) : at, wanted);
}

/** The timeline below every view: leaders by term, metrics and events. */
export function tape(): VNode {
  const { recording, at } = shown.value;
  const { from, to, frames, formatted } = recording;
  const span = Math.max(1, to - from);
  const position = (time: number): number => (WIDTH * (time - from)) / span;
  const isNow = moment.value === null;
  return h(
    'footer',
    { class: 'tape' },
    h(
      'div',
      { class: 'group' },
      h('button', { onClick: () => walk(-1), 'aria-label': 'Previous event' }, '‹'),
      h(
        'button',
        { onClick: () => (moment.value = isNow ? to : null), disabled: isFile.value, 'aria-pressed': !isNow },
        isNow ? 'Pause' : 'Now',
      ),
      h('button', { onClick: () => walk(1), 'aria-label': 'Next event' }, '›'),
      h(
        'select',
        {
          'aria-label': 'Speed',
          value: String(speed.value),
          onChange: ({ currentTarget }: { readonly currentTarget: HTMLSelectElement }) =>
            replay(Number(currentTarget.value)),
        },
        ...SPEEDS.map(([value, name]) => h('option', { value }, name)),
      ),
    ),
    h(
      'div',
      { class: 'track' },
      h(
        'svg',
        { viewBox: `0 0 ${WIDTH} ${HEIGHT + MARKS}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
        ...leaderTerms(frames).map(({ begin, end, leader, term }) =>
          h(
            'rect',
            {
              class: leader === null ? 'no-leader' : `term${term % 6}`,
              x: position(begin),
              y: 0,
              width: Math.max(1, position(end) - position(begin)),
              height: HEIGHT,
            },
            h('title', null, leader === null ? 'no leader' : `${leader} leads term ${term}`),
          ),
        ),
        h('polyline', { class: 'line rate', points: course(recording, rateAt) }),
        h('polyline', { class: 'line wait', points: course(recording, writeMsAt) }),
        h('polyline', { class: 'line disk', points: course(recording, diskMsAt) }),
        ...formatted
          .filter((each) => each.at >= from && each.at <= to)
          .slice(-300)
          .map((each) =>
            h('rect', {
              class: each.type === 'deed' ? 'event deed' : 'event',
              x: position(each.at),
              y: HEIGHT + 1,
              width: 1.5,
              height: MARKS - 1,
            }),
          ),
      ),
      h('input', {
        type: 'range',
        min: from,
        max: to,
        value: at,
        step: 1,
        'aria-label': 'Time shown',
        'aria-valuetext': isNow ? 'now' : `${timeOfDay(at)}, ${ago(to - at)} ago`,
        onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) =>
          (moment.value = Number(currentTarget.value)),
        onKeyDown: (event: KeyboardEvent) => {
          if (event.key !== 'ArrowLeft' && event.key !== 'ArrowRight') return;
          event.preventDefault();
          event.stopPropagation();
          shift(event.key === 'ArrowLeft' ? -STEP_MS : STEP_MS);
        },
      }),
    ),
    h(
      'span',
      { class: 'moment' },
      isNow ? 'now' : `${timeOfDay(at, speed.value < 1)}, ${ago(to - at)} before the end`,
      ...(
        [
          ['rate', `${count(Math.round(rateAt(recording, at)))} requests/s`],
          ['wait', `writes ${Math.ceil(writeMsAt(recording, at))} ms`],
          ['disk', `disks ${Math.ceil(diskMsAt(recording, at))} ms`],
        ] as const
      ).flatMap(([line, text]) => [h('i', { class: `line ${line}` }), text]),
    ),
    h(
      'button',
      { onClick: save, title: 'Save what this page has seen. No keys and no values are in it.' },
      'Save recording',
    ),
    isFile.value ? h('button', { onClick: close }, 'Back to the cluster') : openButton(),
  );
}

function openButton(): VNode {
  return h(
    'label',
    { class: 'file' },
    'Open recording',
    h('input', {
      type: 'file',
      accept: '.jsonl',
      class: 'visually-hidden',
      onChange: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) => {
        const file = currentTarget.files?.[0];
        if (file !== undefined)
          open(file).catch((error: unknown) => window.alert(`This file cannot be shown: ${String(error)}`));
      },
    }),
  );
}

/** The points of a sparkline, scaled to the bar's height. */
function course(recording: Recording, valueAt: (recording: Recording, moment: number) => number): string {
  const { from, to } = recording;
  const all = Array.from({ length: POINTS }, (_, point) =>
    valueAt(recording, from + ((to - from) * point) / (POINTS - 1)),
  );
  const most = Math.max(1, ...all);
  return all
    .map(
      (value, point) =>
        `${(WIDTH * point) / (POINTS - 1)},${(HEIGHT - 2 - ((HEIGHT - 4) * value) / most).toFixed(1)}`,
    )
    .join(' ');
}

interface LeaderTerm {
  readonly begin: number;
  end: number;
  readonly leader: string | null;
  readonly term: number;
}

/** The leader of each frame, memoized, as frames are immutable. */
const known = new WeakMap<Frame, { readonly leader: string | null; readonly term: number }>();

function leaderTerms(frames: readonly Frame[]): readonly LeaderTerm[] {
  const found: LeaderTerm[] = [];
  for (const frame of frames) {
    const { leader, term } = known.get(frame) ?? summaryOf(frame);
    known.set(frame, { leader, term });
    const last = found.at(-1);
    if (last !== undefined) last.end = frame.at;
    if (last?.leader !== leader || last.term !== term)
      found.push({ begin: frame.at, end: frame.at, leader, term });
  }
  return found;
}
