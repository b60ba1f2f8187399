import type { Entry } from './types.ts';

export function byteLengthOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}

/** The total size of the commands among `entries`, which is the size that quotas count. */
export function commandBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, { kind, data }) => sum + (kind === 'command' ? data.length : 0), 0);
}

/**
 * The end of a run of entries that begins at `start`. The run ends at `limit`, or before its data exceed `maxBytes`,
 * but has at least one entry.
 */
export function endOfRun(entries: readonly Entry[], start: number, limit: number, maxBytes: number): number {
  let end = start;
  let bytes = 0;
  while (end < limit) {
    bytes += (entries[end] as Entry).data.length;
    if (bytes > maxBytes && end > start) break;
    end++;
  }
  return end;
}
