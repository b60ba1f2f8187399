import { count } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { ago, timeOfDay } from '../format.ts';
import { axisOf, pathOf, timesOf, type Period, type Point } from './series.ts';

export interface Series {
  readonly name: string;
  readonly points: readonly Point[];
  /** The value at the moment that is shown. */
  readonly current: number | null;
}

export interface Chart {
  readonly title: string;
  readonly series: readonly Series[];
  readonly period: Period;
  /** The moment that is shown. */
  readonly at: number;
  /** The start of the recording. */
  readonly recordedFrom: number;
  /** The time between two labels of the time axis. */
  readonly labelEveryMs: number;
  /** The axis reaches at least this value, so that an idle cluster's noise stays flat. */
  readonly least: number;
  /**
   * Chooses the unit for an axis that extends to `most`. Returns the unit's name, and its size in the units of the
   * values.
   */
  readonly unitOf: (most: number) => readonly [name: string, factor: number];
  readonly format: (value: number) => string;
}

/**
 * The time under the pointer or the keyboard's cursor. All charts mark this time, and the chart with this title also
 * shows the values.
 */
const cursor = signal<{ readonly title: string; readonly at: number } | null>(null);

/**
 * The fractions of the chart's width that are needed as a margin for the labels of the time axis, and for the note
 * about missing data.
 */
const LABEL_MARGIN = 0.06;
const NOTE_ROOM = 0.45;
const KEY_STEPS: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  ArrowRight: 1,
  ArrowUp: 1,
  PageDown: -10,
  PageUp: 10,
  Home: -Infinity,
  End: Infinity,
};

const percent = (share: number): string => `${(100 * share).toFixed(2)}%`;

function shareOf(at: number, { from, to }: Period): number {
  return (at - from) / (to - from);
}

function nearest(times: readonly number[], at: number): number {
  const distances = times.map((time) => Math.abs(time - at));
  return distances.indexOf(Math.min(...distances));
}

function textOf({ format }: Chart, value: number | null | undefined): string {
  return value === null || value === undefined ? 'no data' : format(value);
}

/** A line chart over time, whose legend shows the current values. */
export function chart(options: Chart): VNode {
  const { title, series, least, unitOf } = options;
  const most = Math.max(least, ...series.flatMap(({ points }) => points.map(({ value }) => value ?? 0)));
  const [unit, factor] = unitOf(most);
  const axis = axisOf(most / factor);
  const top = axis.at(-1) ?? 1;
  return h(
    'figure',
    { class: 'chart', 'aria-label': title },
    h('h3', null, title, ' ', h('span', { class: 'hint' }, unit)),
    h(
      'dl',
      { class: 'chart-legend' },
      ...series.map(({ name, current }, position) =>
        h(
          'div',
          { class: `series${position}` },
          h('dt', null, name),
          h('dd', null, textOf(options, current)),
        ),
      ),
    ),
    plot(
      options,
      top * factor,
      axis.map((value) =>
        h(
          'div',
          { class: 'chart-level', style: { bottom: percent(value / top) } },
          h('span', null, count(value)),
        ),
      ),
    ),
    h('figcaption', { class: 'visually-hidden' }, summary(options)),
  );
}

function summary(options: Chart): string {
  const { series, period, format } = options;
  const ranges = series.map(({ name, points }) => {
    const values = points.flatMap(({ value }) => value ?? []);
    if (values.length === 0) return `${name}: no data.`;
    return `${name}: lowest ${format(Math.min(...values))}, highest ${format(Math.max(...values))}.`;
  });
  return `In the ${ago(period.to - period.from)} up to ${timeOfDay(period.to)}. ${ranges.join(' ')}`;
}

/**
 * The curves. The plot acts as a slider over their points, so that keyboard users and screen readers can reach every
 * value.
 */
function plot(options: Chart, top: number, levels: readonly VNode[]): VNode {
  const { title, series, period, at, recordedFrom } = options;
  const times = timesOf(period);
  const marked = cursor.value === null ? null : nearest(times, Math.min(cursor.value.at, period.to));
  const position = marked ?? nearest(times, at);
  const mark = (time: number): void => {
    // The time of the last point advances with the present, so a cursor on that point is stored as Infinity. With a
    // fixed time, the cursor would slip back to an earlier point.
    cursor.value = { title, at: nearest(times, time) === times.length - 1 ? Infinity : time };
  };
  const markPoint = (index: number): void => mark(times[Math.max(0, index)] ?? period.to);
  const onPointer = (event: PointerEvent): void => {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    mark(period.from + ((event.clientX - left) / width) * (period.to - period.from));
  };
  const values = series.map(({ name, points }) => `${name} ${textOf(options, points[position]?.value)}`);
  const unrecorded = Math.min(1, shareOf(recordedFrom, period));
  return h(
    'div',
    {
      class: 'chart-plot',
      role: 'slider',
      tabIndex: 0,
      'aria-label': `${title} over time`,
      'aria-valuemin': period.from,
      'aria-valuemax': period.to,
      'aria-valuenow': times[position],
      'aria-valuetext': `${timeOfDay(times[position] ?? at)}: ${values.join(', ')}`,
      onPointerMove: onPointer,
      onPointerDown: onPointer,
      // A touch pointer leaves the element as soon as the finger is lifted, so its mark is kept until the focus moves
      // elsewhere.
      onPointerLeave: ({ pointerType }: PointerEvent) => pointerType === 'touch' || (cursor.value = null),
      onFocus: () => markPoint(position),
      onBlur: () => (cursor.value = null),
      onKeyDown: (event: KeyboardEvent) => {
        const steps = KEY_STEPS[event.key];
        if (steps === undefined) return;
        event.preventDefault();
        // Stop the event here, because the same keys would otherwise move the whole page through time.
        event.stopPropagation();
        markPoint(position + steps);
      },
    },
    unrecorded <= 0
      ? null
      : h(
          'div',
          { class: 'chart-unrecorded', style: { width: percent(unrecorded) } },
          unrecorded < NOTE_ROOM ? null : h('span', null, `Recorded since ${timeOfDay(recordedFrom)}`),
        ),
    ...levels,
    h('div', { class: 'chart-times' }, ...timeLabels(options)),
    h(
      'svg',
      { viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': 'true' },
      ...series.map(({ points }, each) =>
        h('path', { class: `series${each}`, d: pathOf(points, period, top) }),
      ),
    ),
    at < period.to
      ? h('div', { class: 'chart-moment', style: { left: percent(shareOf(at, period)) } })
      : null,
    marked === null ? null : readout(options, marked, top),
  );
}

function timeLabels({ period, labelEveryMs }: Chart): readonly VNode[] {
  // Place the labels at round times in the user's time zone.
  const zoneMs = new Date(period.to).getTimezoneOffset() * 60_000;
  return timesOf({ from: period.from - zoneMs, to: period.to - zoneMs, stepMs: labelEveryMs })
    .map((local) => local + zoneMs)
    .filter((at) => Math.abs(shareOf(at, period) - 0.5) < 0.5 - LABEL_MARGIN)
    .map((at) =>
      h(
        'span',
        { key: at, style: { left: percent(shareOf(at, period)) } },
        timeOfDay(at).slice(0, labelEveryMs < 60_000 ? 8 : 5),
      ),
    );
}

/**
 * The line at the cursor, with a dot on each curve. The chart that has the cursor also shows the values at those dots.
 */
function readout(options: Chart, position: number, top: number): VNode {
  const { title, series, period } = options;
  const at = series[0]?.points[position]?.at ?? period.to;
  const share = shareOf(at, period);
  const values = series.map(({ points }) => points[position]?.value ?? null);
  return h(
    'div',
    { class: 'chart-cursor', style: { left: percent(share) } },
    ...values.map((value, each) =>
      value === null ? null : h('i', { class: `series${each}`, style: { bottom: percent(value / top) } }),
    ),
    cursor.value?.title !== title
      ? null
      : h(
          'div',
          { class: `chart-values ${share > 0.5 ? 'on-left' : ''}` },
          h('div', { class: 'hint' }, timeOfDay(at)),
          ...series.map(({ name }, each) =>
            h('div', null, `${name} `, h('b', null, textOf(options, values[each]))),
          ),
        ),
  );
}
