// How a damaged log is continued, if the option `repair` is set.
//
// The storage keeps the records before the damage. If those records end before the position of the newest snapshot, it
// keeps none of them. The storage then creates a segment with the next free number. The header of the new segment names
// the segment that it continues, and the number of valid bytes in that segment. As soon as the new segment has its
// final name, all segments between the continued segment and the new one are _void_, which means that they are no
// longer part of the log. The void segments get the suffix `.damaged`, and `.damaged` segments from earlier damage are
// deleted.
//
// The new segment starts with the newest hard state from the log or the watermark, but with the term increased by one
// and without a vote. The segment's header records two values. Until the log is complete again, the headers of later
// segments repeat these values, and `load()` reports them:
//
// - `lost.term` is the term before that increase. It is the latest term in which this node may have acknowledged
//   entries that it no longer has.
// - `lost.last` is the last entry of the damaged log. A _misdirected write_ is a write that the disk has put at the
//   wrong offset. If such a write has changed the order of the records, the last entry cannot be determined. The
//   storage recognizes such a write by a valid record whose field "durable part" is smaller than that of an earlier
//   record.
//
// If the storage can tell the terms of the missing entries, `load()` also returns `salvaged`. That field holds the
// intact entries from the void segments and from the rest of the truncated segment.
//
// A node that cannot tell what it lost needs a leader whose log reaches as far as the node's own log did before the
// damage. If the node does not even know its last entry, it does not vote at all. A node cannot tell what it lost if:
//
// - the damage hit the first or last entry of its log, or the border between two terms
// - a misdirected write landed after the end of the log
// - the log was reset or rewritten after the damage
// - more than 64 MiB follow the damage
// - the node was damaged again before its log was complete
import { logIndex, term, type HardState } from '@seaworthy/core';

import { attempt, StorageError } from '../errors.ts';
import { setFileAside } from '../file-system/whole-files.ts';
import type { LogFiles, Salvage } from './examine.ts';
import { findEnd } from './find-end.ts';
import { makeBlank } from './segment-allocator.ts';
import { createSegment } from './segment-writer.ts';
import type { WalContext } from './wal.ts';
import { laterOf, type Watermark } from './watermark.ts';

const NOTHING = { index: logIndex(0), term: term(0) };

/**
 * Continues a damaged log after its intact prefix, in a new segment. The log may now lack entries that this node has
 * acknowledged, and the new segment records this loss ({@link SegmentHeader.lost}). The term is raised, so that the
 * leaders of earlier terms can no longer rely on this node's acknowledgements or votes. The next leader is elected
 * without this node's vote.
 */
export async function resumeLog(
  context: WalContext,
  files: LogFiles,
  watermark: Watermark,
  salvage: Salvage | null,
): Promise<void> {
  const { fileSystem, directory, identity, random, segmentBytes } = context;
  for (const path of [...files.damaged, ...files.temporary])
    await attempt('remove', path, () => fileSystem.remove(path));
  const known =
    salvage === null ? watermark.hardState : laterOf(watermark.hardState, salvage.replay.hardState);
  const hardState: HardState = { term: term(known.term + 1), votedFor: null };
  const newest = Math.max(watermark.sequence, files.sequences.at(-1)?.sequence ?? 0);
  const last = await findEnd(fileSystem, files, watermark);
  const blank = await makeBlank(context, segmentBytes);
  const segment = await createSegment(fileSystem, directory, blank, {
    identity,
    sequence: newest + 1,
    salt: random.uint32(),
    chain: salvage?.cut.chain ?? 0,
    base: salvage?.replay.base ?? NOTHING,
    last: salvage?.replay.last ?? NOTHING,
    resumes: { sequence: salvage?.cut.sequence ?? 0, at: salvage?.cut.at ?? 0 },
    lost: { term: known.term, last },
    hardState,
  });
  await segment.close();
}

/** Renames the discarded files. They are no longer used, but an operator may want to inspect them. */
export async function setAside(
  { fileSystem, onWarning }: WalContext,
  paths: readonly string[],
): Promise<void> {
  for (const path of paths) {
    const aside = await setFileAside(fileSystem, path);
    onWarning({
      code: 'set_aside',
      message: `${path} was damaged, or followed a damaged file; renamed`,
      path: aside,
    });
  }
}

/** The error for a log whose base no snapshot covers. */
export function danglingLog(path: string, base: number, snapshot: number): StorageError {
  const newest = snapshot === 0 ? 'there is none' : `the newest is at ${snapshot}`;
  return new StorageError(
    'corrupt_log',
    `${path} begins after ${base} and needs a snapshot at that index or later; ${newest}`,
    { path },
  );
}
