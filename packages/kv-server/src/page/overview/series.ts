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
  /** A null value leaves a gap in the curve. */
  readonly value: number | null;
}

const MAX_POINTS = 120;
const MIN_STEP_MS = 1_000;
/** A rate over less time than this is mostly noise. */
const MIN_RATE_MS = 400;

export function periodOf(to: number, spanMs: number): Period {
  return { from: to - spanMs, to, stepMs: Math.max(MIN_STEP_MS, spanMs / MAX_POINTS) };
}

/**
 * The times of a period's points. They are the multiples of the period's step, followed by the period's end. Fixed
 * multiples make a curve keep its shape as it scrolls.
 */
export function timesOf({ from, to, stepMs }: Period): readonly number[] {
  const times: number[] = [];
  for (let at = Math.ceil(from / stepMs) * stepMs; at < to; at += stepMs) times.push(at);
  return [...times, to];
}

/** The value of a metric for the step that ends at `at`, or null if the recording has no data for that time. */
export function valueAt(recording: Recording, metric: Metric, at: number, stepMs = 0): number | null {
  const now = recording.hasSeen(at) ? recording.frameAt(at) : null;
  if (now === null) return null;
  const begin = Math.max(recording.from, now.at - Math.max(WINDOW_MS, stepMs));
  const before = recording.frameAt(begin) ?? now;
  const isUsable = recording.hasSeen(begin) && now.at - before.at >= MIN_RATE_MS;
  // Without a usable earlier frame, pass the same frame twice. Rates are then unknown, but sizes are still available.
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

/**
 * An SVG path in a square of 100 by 100. A point between two gaps is drawn as a line of zero length, which appears as a
 * dot.
 */
export function pathOf(points: readonly Point[], { from, to }: Period, top: number): string {
  return points
    .map(({ at, value }, position) => {
      if (value === null) return '';
      const place = `${((100 * (at - from)) / (to - from)).toFixed(2)},${(100 - (100 * value) / top).toFixed(2)}`;
      return (points[position - 1]?.value ?? null) === null ? `M${place}h0` : `L${place}`;
    })
    .join('');
}
