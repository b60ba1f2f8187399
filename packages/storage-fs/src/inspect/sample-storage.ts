import { resolve } from 'node:path';

import { attempt, StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system/file-system.ts';
import { withFile } from '../file-system/whole-files.ts';
import { readIdentity, type StorageIdentity } from '../identity.ts';
import { readNote } from '../note.ts';
import { isSnapshotName } from '../snapshot/snapshot-format.ts';
import { SnapshotReader } from '../snapshot/snapshot-reader.ts';
import { listLogFiles } from '../wal/examine.ts';
import { SegmentScan } from '../wal/scan.ts';
import { decodeSegmentHeader, HEADER_BYTES, sealOf } from '../wal/segment-header.ts';
import { readSegment } from '../wal/segment-reader.ts';

const SAMPLED_COMMANDS = 8;

/** A sample of a data directory that is large enough to tell which program wrote it. Unreadable parts are left out. */
export interface StorageSample {
  readonly identity: StorageIdentity;
  /** Null if the directory has no note. */
  readonly note: Uint8Array | 'unreadable' | null;
  /** The first chunk of the newest snapshot. */
  snapshotStart(): Promise<Uint8Array | null>;
  /** The first few commands that are stored. */
  firstCommands(): Promise<readonly Uint8Array[]>;
}

/**
 * Reads a small sample of a data directory. It changes nothing, and does not take the lock. Returns null if the
 * directory has no readable identity.
 */
export async function sampleStorage(
  directory: string,
  fileSystem: FileSystem,
): Promise<StorageSample | null> {
  const path = resolve(directory);
  const identity = await unlessUnreadable(readIdentity(fileSystem, `${path}/identity`), null);
  if (identity === null) return null;
  return {
    identity,
    note: await unlessUnreadable(readNote(fileSystem, `${path}/note`), 'unreadable' as const),
    snapshotStart: () => unlessUnreadable(snapshotStart(fileSystem, `${path}/snapshots`), null),
    firstCommands: () => unlessUnreadable(firstCommands(fileSystem, `${path}/wal`), []),
  };
}

async function snapshotStart(fileSystem: FileSystem, directory: string): Promise<Uint8Array | null> {
  const entries = await attempt('list', directory, () => fileSystem.list(directory));
  const newest = entries.findLast(({ name }) => isSnapshotName(name));
  if (newest === undefined) return null;
  const path = `${directory}/${newest.name}`;
  return await withFile(
    await attempt('open', path, () => fileSystem.open(path, 'read')),
    path,
    async (file) => {
      const reader = new SnapshotReader(file, path);
      await reader.header();
      for await (const chunk of reader.chunks()) return chunk;
      return null;
    },
  );
}

async function firstCommands(fileSystem: FileSystem, directory: string): Promise<readonly Uint8Array[]> {
  const commands: Uint8Array[] = [];
  for (const { path } of (await listLogFiles(fileSystem, directory)).sequences) {
    const reading = readSegment(fileSystem, path, async (reader) => {
      const header = decodeSegmentHeader(await reader.read(0, HEADER_BYTES), path);
      const scan = new SegmentScan(reader, sealOf(header), { chain: header.chain });
      await scan.run((record) => {
        if (record.type === 'entry' && record.kind === 'command') commands.push(record.entry().data);
        if (commands.length === SAMPLED_COMMANDS) scan.stop();
      });
    });
    await unlessUnreadable(reading, undefined);
    if (commands.length === SAMPLED_COMMANDS) break;
  }
  return commands;
}

async function unlessUnreadable<Value, Fallback>(
  reading: Promise<Value>,
  fallback: Fallback,
): Promise<Value | Fallback> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof StorageError) return fallback;
    throw error;
  }
}
