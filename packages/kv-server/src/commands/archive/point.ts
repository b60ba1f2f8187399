import { timeText } from '@seaworthy/client/backup';
import { z } from 'zod';

/**
 * A point in a cluster's history: the moment at which it had just made a revision, the start of a second on the
 * leader's clock, or the end of the archive.
 */
export type Point = { readonly revision: number } | { readonly second: number } | 'end';

const time = z.iso.datetime({ offset: true });

/** Returns what is wrong with the text, if it names no point. */
export function parsePoint(flag: string, text: string): Point | { readonly mistake: string } {
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return { revision: Number(text) };
  const iso = text.replace(' ', 'T');
  if (!time.safeParse(iso).success)
    return {
      mistake: `expected ${flag} to be a revision, or a time with its zone such as 2027-03-01T09:41:00Z or 2027-03-01T10:41:00+01:00, got ${JSON.stringify(text)}`,
    };
  const second = Math.floor(Date.parse(iso) / 1_000);
  if (!/\.\d*[1-9]/.test(iso)) return { second };
  return {
    mistake: `an archive knows the state at whole seconds; give ${flag} ${timeText(second)} or ${timeText(second + 1)}, or a revision`,
  };
}

export function describePoint(point: Point): string {
  if (point === 'end') return 'the end of the archive';
  return 'revision' in point ? `revision ${point.revision}` : timeText(point.second);
}
