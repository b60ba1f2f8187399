import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { size } from '../format.ts';
import { isFile, shown } from '../state.ts';
import { button, card } from '../ui/index.ts';
import { chart, type Series } from './chart.ts';
import { diskMs, newestReport, requestRate, writeMs, writeRate, type Metric } from './numbers.ts';
import { periodOf, pointsOf, valueAt } from './series.ts';
import { byteUnitOf, milliseconds, perSecond } from './units.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const SPANS = [
  { name: '1 min', ms: MINUTE_MS, labelEveryMs: 20_000 },
  { name: '10 min', ms: 10 * MINUTE_MS, labelEveryMs: 2 * MINUTE_MS },
  { name: '1 h', ms: HOUR_MS, labelEveryMs: 15 * MINUTE_MS },
  { name: '24 h', ms: 24 * HOUR_MS, labelEveryMs: 6 * HOUR_MS },
] as const;

const span = signal<(typeof SPANS)[number]>(SPANS[0]);

/** The charts of rate, latency and size, up to the moment that is shown. */
export function chartsCard(): VNode {
  const { recording, at } = shown.value;
  const { ms, labelEveryMs } = span.value;
  // A recording from a file opens at its beginning, so its charts also show the time after the current moment.
  const end = isFile.value ? Math.min(recording.to, Math.max(at + ms / 2, recording.from + ms)) : at;
  const period = periodOf(end, ms);
  const common = { period, at, labelEveryMs, recordedFrom: recording.from };
  const series = (name: string, metric: Metric): Series => ({
    name,
    points: pointsOf(recording, metric, period),
    current: valueAt(recording, metric, at),
  });
  const choice = h(
    'div',
    { class: 'group', role: 'group', 'aria-label': 'Time covered' },
    ...SPANS.map((each) => button(each.name, () => (span.value = each), { isPressed: each === span.value })),
  );
  return card(
    { title: 'Activity', class: 'charts-card', actions: [choice] },
    h(
      'div',
      { class: 'charts' },
      chart({
        ...common,
        title: 'Rate',
        series: [series('Requests', requestRate), series('Writes', writeRate)],
        least: 4,
        unitOf: (most) => (most < 10_000 ? ['per second', 1] : ['thousands per second', 1_000]),
        format: perSecond,
      }),
      chart({
        ...common,
        title: 'Latency',
        series: [series('Mean write', writeMs), series('Slowest disk sync', diskMs)],
        least: 4,
        unitOf: (most) => (most < 2_000 ? ['milliseconds', 1] : ['seconds', 1_000]),
        format: milliseconds,
      }),
      chart({
        ...common,
        title: 'Size',
        series: [series('Keys and values', (frame) => newestReport(frame)?.liveBytes ?? null)],
        least: 1_024,
        unitOf: byteUnitOf,
        format: size,
      }),
    ),
  );
}
