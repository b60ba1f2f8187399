import { MIB } from '@seaworthy/test-support';

import { WATCH_CACHE_BYTES } from './cluster.ts';
import type { Usage } from './probe.ts';

/**
 * How much a process may grow between the two measurements, however long the load is. Some growth is allowed because
 * idle connections come and go.
 */
const ALLOWED: Usage = { heap: MIB, buffers: MIB, timers: 12, descriptors: 30 };
const KINDS = Object.keys(ALLOWED) as (keyof Usage)[];
/**
 * The most memory that evicting the watch pages may free: the capacity of their cache, plus a margin for the in-memory
 * log and for inexact size estimates.
 */
const ALLOWED_CACHED_BYTES = 1.25 * WATCH_CACHE_BYTES;

export interface Measured {
  readonly name: string;
  /** After N rounds, and after 10 N. */
  readonly before: Usage;
  readonly after: Usage;
  /** The bytes that were freed by evicting the watch pages after 10 N rounds. */
  readonly cachedBytes: number;
}

/** One sentence for each limit that a process has exceeded. */
export function leaksOf({ name, before, after, cachedBytes }: Measured): string[] {
  const leaks = KINDS.filter((kind) => after[kind] - before[kind] > ALLOWED[kind]).map(
    (kind) =>
      `${name}: ${kind} grew by ${format(kind, after[kind] - before[kind])}, and ${format(kind, ALLOWED[kind])} are allowed`,
  );
  if (cachedBytes > ALLOWED_CACHED_BYTES)
    leaks.push(`${name}: caches held ${inMib(cachedBytes)}, and ${inMib(ALLOWED_CACHED_BYTES)} are allowed`);
  return leaks;
}

export function lineOf({ name, before, after, cachedBytes }: Measured): string {
  const changes = KINDS.map((kind) => `${kind} ${format(kind, before[kind])} → ${format(kind, after[kind])}`);
  return `${name}: ${changes.join(', ')}, caches ${inMib(cachedBytes)}`;
}

function format(kind: keyof Usage, amount: number): string {
  return kind === 'heap' || kind === 'buffers' ? inMib(amount) : String(amount);
}

function inMib(bytes: number): string {
  return `${(bytes / MIB).toFixed(2)} MiB`;
}
