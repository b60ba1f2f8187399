import { InvalidArgumentError } from 'commander';
import { MAX_TIMER_MS } from '../options.ts';

const DAY_MS = 86_400_000;
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

export interface TimeLimits {
  /** Default: any time above 0. */
  readonly minMs?: number;
  /** Default: the longest delay that a timer supports. */
  readonly maxMs?: number;
}

/** Returns a parser for a time option, whose result is in milliseconds. */
export function timeParser({ minMs, maxMs = MAX_TIMER_MS }: TimeLimits = {}): (text: string) => number {
  return (text) => {
    const ms = millisecondsOf(text);
    if (minMs !== undefined && ms < minMs)
      throw new InvalidArgumentError(`Expected a time of at least ${formatDuration(minMs)}.`);
    if (minMs === undefined && ms === 0) throw new InvalidArgumentError('Expected a time above 0.');
    if (ms > maxMs) throw new InvalidArgumentError(`Expected a time of at most ${formatDuration(maxMs)}.`);
    return ms;
  };
}

/** Parses a duration, which may be 0, and returns it in seconds. */
export function parseSeconds(text: string): number {
  return millisecondsOf(text) / 1000;
}

function millisecondsOf(text: string): number {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)?$/.exec(text);
  if (match === null) throw new InvalidArgumentError('Expected a time such as 500ms, 5s or 1m.');
  const [amount, unit] = [Number(match[1]), match[2]];
  // The library counts in milliseconds and etcdctl in seconds, so either guess would give some keys a wrong lifetime.
  if (unit === undefined && amount !== 0)
    throw new InvalidArgumentError(`Expected a time with a unit, such as ${text}s or ${text}ms.`);
  return amount * (UNITS[unit ?? 'ms'] ?? 1);
}

/** Formats milliseconds in a readable unit. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 2 * DAY_MS) return `${Number((ms / 1_000).toFixed(1))} s`;
  return `${Math.floor(ms / DAY_MS)} days`;
}
