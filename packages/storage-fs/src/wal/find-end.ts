import type { LogPosition, LostEntries } from '@seaworthy/core';

import type { FileSystem } from '../file-system/file-system.ts';
import { isDamage, type LogFiles } from './examine.ts';
import { isZero } from './numbers.ts';
import { RECORD_HEADER_BYTES } from './record.ts';
import { recordAt } from './scan.ts';
import { decodeSegmentHeader, HEADER_BYTES, sealOf, type SegmentHeader } from './segment-header.ts';
import { readSegment, type SegmentReader } from './segment-reader.ts';
import type { Watermark } from './watermark.ts';

/**
 * Finds the position at which a damaged log ended, from its last readable entry. Returns null if the damaged data after
 * that entry may have been an entry too. The result must never be earlier than the real end, because the node may have
 * acknowledged every entry up to the real end.
 */
export async function findEnd(
  fileSystem: FileSystem,
  { sequences }: LogFiles,
  watermark: Watermark,
): Promise<LogPosition | null> {
  const newest = sequences.at(-1);
  if (newest === undefined || newest.sequence < watermark.sequence) return null;
  const durable = newest.sequence === watermark.sequence ? watermark.durable : 0;
  try {
    return await readSegment(fileSystem, newest.path, async (reader) => {
      const header = decodeSegmentHeader(await reader.read(0, HEADER_BYTES), newest.path);
      // The file may be a copy of an older segment. Such a copy passes verification, but would give too early an end.
      if (header.sequence !== newest.sequence) return null;
      const { last, end } = await lastOf(reader, header);
      return end < durable ? null : withEarlier(last, header.lost);
    });
  } catch (error) {
    if (isDamage(error)) return null;
    throw error;
  }
}

/**
 * The number of bytes that are checked for zeros at a time. The header of the next record may begin with zeros, and so
 * may start within the last bytes of a block of zeros.
 */
const STEP_BYTES = 4096;

/**
 * Given that no record begins at `at`, returns the next offset at which a record may begin, and whether the skipped
 * bytes are all zeros.
 */
export async function skipToRecord(
  reader: SegmentReader,
  at: number,
): Promise<{ readonly isBlank: boolean; readonly next: number }> {
  const isBlank = isZero(await reader.read(at, STEP_BYTES));
  return { isBlank, next: at + (isBlank ? STEP_BYTES - RECORD_HEADER_BYTES : 8) };
}

/**
 * Finds the last entry of a segment, reading past any damage. A damaged part may have been an entry, so the end is
 * unknown unless a readable entry follows the damage.
 *
 * A record's checksum does not cover its offset, so a misdirected write can put an intact old record after the newest
 * record. The old record's `durable` field gives it away, because that field never decreases from one write to the
 * next.
 */
async function lastOf(
  reader: SegmentReader,
  header: SegmentHeader,
): Promise<{ readonly last: LogPosition | null; readonly end: number }> {
  let last: LogPosition | null = header.last;
  let end = HEADER_BYTES;
  let durable = 0;
  for (let at = HEADER_BYTES; at < reader.size;) {
    const found = await recordAt(reader, at, sealOf(header));
    if (found === null) {
      const { isBlank, next } = await skipToRecord(reader, at);
      if (!isBlank) last = null;
      at = next;
      continue;
    }
    if (found.durable < durable) return { last: null, end };
    durable = found.durable;
    if (at > end) last = null;
    const { record } = found;
    if (record.type === 'entry') last = { index: record.index, term: record.term };
    if (record.type === 'reset') last = record.position;
    at += found.bytes;
    end = at;
  }
  return { last, end };
}

/** If the log had already lost entries earlier, its end is at least the end that was recorded then. */
function withEarlier(last: LogPosition | null, lost: LostEntries | null): LogPosition | null {
  if (lost === null || last === null) return last;
  if (lost.last === null) return null;
  const isLater =
    lost.last.term > last.term || (lost.last.term === last.term && lost.last.index > last.index);
  return isLater ? lost.last : last;
}
