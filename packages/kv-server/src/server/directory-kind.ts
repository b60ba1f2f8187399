import { CommandReader } from '@seaworthy/client/wire';
import { CLUSTER_ID_PREFIX, decodeRecord } from '@seaworthy/replica/internal';
import { StorageError, type FileSystem } from '@seaworthy/storage-fs';
import { NodeFileSystem, sampleStorage, type StorageSample } from '@seaworthy/storage-fs/internal';

import { boundsOf, isBatch } from '../machine/entries/batch.ts';
import { levelIn } from '../machine/entries/level.ts';
import { decodeSettings, isSettingsCommand } from '../machine/entries/settings.ts';
import { FORMAT } from '../machine/snapshot/snapshot-records.ts';

/** A snapshot names its format in its first record. */
const SNAPSHOT_START_BYTES = 64;

const OTHERS = {
  replica:
    'a replica of @seaworthy/replica, not of the key-value server. Use startReplica() or recoverReplica() on it',
  program: 'a program on startNode, not of the key-value server',
} as const;

/**
 * Rejects with `wrong_cluster` if the directory holds the data of a replica, or of a program that is built on
 * `startNode`. Those programs use the same storage format, and could no longer read their log once the server had
 * appended to it. The check changes nothing on disk.
 */
export async function assertServerDirectory(
  path: string,
  fileSystem: FileSystem = new NodeFileSystem(),
): Promise<void> {
  const other = await otherProgramIn(path, fileSystem);
  if (other !== null) throw new StorageError('wrong_cluster', other, { path });
}

/** If the directory belongs to another program, returns a sentence that names that program. Returns null otherwise. */
export async function otherProgramIn(
  path: string,
  fileSystem: FileSystem = new NodeFileSystem(),
): Promise<string | null> {
  const sample = await sampleStorage(path, fileSystem);
  const kind = sample === null ? null : await otherKindOf(sample);
  return kind === null ? null : `${path} holds the data of ${OTHERS[kind]}`;
}

async function otherKindOf(sample: StorageSample): Promise<keyof typeof OTHERS | null> {
  const { identity, note } = sample;
  // The cluster id looks like that of a replica. A server may be given any cluster id, though, so the data itself has
  // to decide.
  if (identity.clusterId.startsWith(CLUSTER_ID_PREFIX))
    return (await hasServerData(sample)) === true ? null : 'replica';
  if (note === 'unreadable' || (note !== null && isMemberRecord(note))) return null;
  // If the data is inconclusive, a missing note indicates a server, because only a server's data can lack one.
  return ((await hasServerData(sample)) ?? note === null) ? null : 'program';
}

/** Whether the stored data was written by a server, or null if there is no data from which to tell. */
async function hasServerData(sample: StorageSample): Promise<boolean | null> {
  const start = await sample.snapshotStart();
  if (start !== null) return Buffer.from(start.subarray(0, SNAPSHOT_START_BYTES)).includes(`"${FORMAT}"`);
  const commands = await sample.firstCommands();
  return commands.length === 0 ? null : commands.some(isServerCommand);
}

function isServerCommand(data: Uint8Array): boolean {
  if (isSettingsCommand(data)) return decodeSettings(data) !== null;
  if (levelIn(data) !== null) return true;
  if (isBatch(data)) return boundsOf(data) !== null;
  return succeeds(() => new CommandReader().read(data));
}

function isMemberRecord(note: Uint8Array): boolean {
  return succeeds(() => decodeRecord(note));
}

function succeeds(parse: () => unknown): boolean {
  try {
    parse();
    return true;
  } catch {
    return false;
  }
}
