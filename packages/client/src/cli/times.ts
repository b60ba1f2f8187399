import { InvalidArgumentError } from 'commander';
import { MAX_TIMER_MS } from '../options.ts';
import type { CliIo } from './io.ts';

const EXPECTED = 'Expected a time such as 500ms, 5s or 1m.';
const DAY_MS = 86_400_000;
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
/** A unitless time below this was probably meant in seconds: no remote server answers that fast. */
const LIKELY_SECONDS = 100;

export interface TimeLimits {
  /** Default: any time above 0. */
  readonly minMs?: number;
  /** Default: the longest delay that a timer supports. */
  readonly maxMs?: number;
}

/** Parses a duration and returns it in milliseconds. */
function parseTime(text: string, { minMs, maxMs = MAX_TIMER_MS }: TimeLimits): number {
  const ms = millisecondsOf(text);
  if (Number.isNaN(ms)) throw new InvalidArgumentError(EXPECTED);
  if (minMs !== undefined && ms < minMs)
    throw new InvalidArgumentError(`Expected a time of at least ${formatDuration(minMs)}.`);
  if (minMs === undefined && ms === 0) throw new InvalidArgumentError('Expected a time above 0.');
  if (ms > maxMs) throw new InvalidArgumentError(`Expected a time of at most ${formatDuration(maxMs)}.`);
  return ms;
}

/**
 * A parser for the time option `name`; warns if a time without a unit was probably not meant in
 * milliseconds.
 */
export function timeParser(
  name: string,
  stderr: CliIo['stderr'],
  limits: TimeLimits = {},
): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) < LIKELY_SECONDS)
      stderr.write(`${name} ${text} without a unit means ${text} ms; for seconds write ${text}s\n`);
    return parseTime(text, limits);
  };
}

/** Parses a duration, which may be 0, and returns it in seconds. */
export function parseSeconds(text: string): number {
  const ms = millisecondsOf(text);
  if (Number.isNaN(ms)) throw new InvalidArgumentError(EXPECTED);
  return ms / 1000;
}

function millisecondsOf(text: string): number {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)?$/.exec(text);
  return Number(match?.[1]) * (UNITS[match?.[2] ?? 'ms'] ?? 1);
}

/** Formats milliseconds in a readable unit. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 2 * DAY_MS) return `${Number((ms / 1_000).toFixed(1))} s`;
  return `${Math.floor(ms / DAY_MS)} days`;
}
