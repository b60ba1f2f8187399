import { ticks } from '@seaworthy/porcupine/page';

import type { Recording } from '../recording.ts';
import { WINDOW_MS, type Metric } from './numbers.ts';

/** The time that a chart covers. */
export interface Period {
  readonly from: number;
  readonly to: number;
  /** The time between two points. */
  readonly stepMs: number;
}

export interface Point {
  readonly at: number;
  /** Null leaves a gap. */
  readonly value: number | null;
}

const MAX_POINTS = 120;
const MIN_STEP_MS = 1_000;
/** A longer time between two frames means that nothing was heard. */
const GAP_MS = 3_000;
/** A recording keeps one frame a minute of what is older than an hour. */
const THINNED_AFTER_MS = 3_600_000;
const THINNED_GAP_MS = 125_000;
/** A rate over less time than this is mostly noise. */
const MIN_RATE_MS = 400;

export function periodOf(to: number, spanMs: number): Period {
  return { from: to - spanMs, to, stepMs: Math.max(MIN_STEP_MS, spanMs / MAX_POINTS) };
}

/** The times of a period's points: multiples of its step, so that a curve keeps its shape as it moves, and its end. */
export function timesOf({ from, to, stepMs }: Period): readonly number[] {
  const times: number[] = [];
  for (let at = Math.ceil(from / stepMs) * stepMs; at < to; at += stepMs) times.push(at);
  return [...times, to];
}

/** A metric over the step that ends at `at`; null if the recording has nothing of that time. */
export function valueAt(recording: Recording, metric: Metric, at: number, stepMs = 0): number | null {
  const gapMs = recording.to - at > THINNED_AFTER_MS ? THINNED_GAP_MS : GAP_MS;
  const now = recording.frameAt(at);
  if (now === null || now.at > at || at - now.at > gapMs) return null;
  const begin = now.at - Math.max(WINDOW_MS, stepMs);
  const before = recording.frameAt(begin) ?? now;
  const isUsable = begin - before.at <= gapMs && now.at - before.at >= MIN_RATE_MS;
  // Between a frame and itself there is no rate, but there are still sizes.
  return metric(now, isUsable ? before : now);
}

export function pointsOf(recording: Recording, metric: Metric, period: Period): readonly Point[] {
  return timesOf(period).map((at) => ({ at, value: valueAt(recording, metric, at, period.stepMs) }));
}

/** Round values from 0 to at least `most`. */
export function axisOf(most: number): readonly number[] {
  const { step } = ticks(0, most, 4);
  return Array.from({ length: Math.ceil(most / step) + 1 }, (_, position) => position * step);
}

/** An SVG path in a square of 100 by 100. A point between two gaps is a line of no length, which shows as a dot. */
export function pathOf(points: readonly Point[], { from, to }: Period, top: number): string {
  return points
    .map(({ at, value }, position) => {
      if (value === null) return '';
      const place = `${((100 * (at - from)) / (to - from)).toFixed(2)},${(100 - (100 * value) / top).toFixed(2)}`;
      return (points[position - 1]?.value ?? null) === null ? `M${place}h0` : `L${place}`;
    })
    .join('');
}
