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
