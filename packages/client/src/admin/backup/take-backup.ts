import { BackupError } from '../../backup/backup-error.ts';
import { BackupWriter, hasLastFrame } from '../../backup/backup-file.ts';
import {
  backupAt,
  backupIn,
  copyAside,
  moveIntoPlace,
  nameSameCluster,
  setAside,
} from '../../backup/backup-target.ts';
import type { BackupHeader, BackupKey } from '../../backup/backup-types.ts';
import { isInS3, splitLocation, withStore } from '../../backup/objects/locations.ts';
import { SeaworthyError } from '../../errors.ts';
import { isSerializable } from '../../options.ts';
import { ANY, optionsCheck, SIGNAL } from '../../system/check-options.ts';
import type { JsonApi } from '../http/json-api.ts';
import { withConnection } from '../http/sticky-connection.ts';
import { BackupCalls, type Begun } from './backup-calls.ts';
import { uploadBackup } from './upload-backup.ts';

export interface BackupProgress {
  readonly bytes: number;
  readonly revision: number;
}

export interface BackupOptions {
  readonly signal?: AbortSignal | undefined;
  /** A secret of at least 16 characters or bytes, with which the file is encrypted. Default: no encryption. */
  readonly key?: BackupKey | undefined;
  /**
   * With `linearizable`, the default, the backup includes every write that was acknowledged before the call. With
   * `serializable`, it holds the applied state of one server. That works without a majority, and the backup is marked
   * `possiblyStale`.
   */
  readonly consistency?: 'linearizable' | 'serializable' | undefined;
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
  /**
   * Receives the new name of a backup that was in the way. A backup is renamed instead of replaced if it may be of
   * another cluster, or has a higher revision.
   */
  readonly onSetAside?: ((file: string) => void) | undefined;
}

const checkBackupOptions = optionsCheck<BackupOptions>({
  signal: SIGNAL,
  key: ANY,
  consistency: ANY,
  onProgress: ANY,
  onSetAside: ANY,
});

/**
 * Downloads a cluster's state from one server into `<file>.part`, and renames that to `file` once
 * it is complete. An object in S3 appears only when it is complete anyway.
 */
export async function takeBackup(api: JsonApi, file: string, options: BackupOptions): Promise<BackupHeader> {
  checkBackupOptions('backup', options);
  try {
    return await withConnection((connection) =>
      (isInS3(file) ? upload : take)(new BackupCalls(api, connection, options.signal), file, options),
    );
  } catch (error) {
    if (error instanceof BackupError)
      throw new SeaworthyError('invalid_argument', error.message, { cause: error });
    throw error;
  }
}

async function upload(calls: BackupCalls, location: string, options: BackupOptions): Promise<BackupHeader> {
  const { key = null, onProgress, onSetAside } = options;
  const serializable = isSerializable({ consistency: options.consistency });
  const [folder, name] = splitLocation(location);
  if (name === '')
    throw new BackupError(`${location} is a folder; name an object, or add --keep to write into the folder`);
  return await withStore(folder, async (store) => {
    await backupIn(store, name);
    const prepare = async (begun: Begun): Promise<string> => {
      const kept = await copyAside(store, name, begun);
      if (kept !== null) onSetAside?.(kept);
      return name;
    };
    return await uploadBackup(calls, { store, key, serializable, prepare, onProgress });
  });
}

async function take(calls: BackupCalls, file: string, options: BackupOptions): Promise<BackupHeader> {
  const { key = null, onProgress, onSetAside } = options;
  const serializable = isSerializable({ consistency: options.consistency });
  const part = `${file}.part`;
  await backupAt(file);
  const interrupted = await backupAt(part);
  const begun = await calls.begin(serializable);
  const makeRoom = async (path: string): Promise<void> => {
    const kept = await setAside(path, begun);
    if (kept !== null) onSetAside?.(kept);
  };
  let writer = interrupted !== null && canResume(interrupted, begun) ? await resume(calls, part, key) : null;
  const unused = writer === null ? interrupted?.source : begun.source;
  if (unused !== undefined) await calls.end(unused);
  if (writer === null && interrupted !== null && (await hasLastFrame(part))) await makeRoom(part);
  writer ??= await BackupWriter.create(part, begun, key);
  const { source, revision } = writer.header;
  if (source === undefined) throw new Error('a backup that was begun has a source');
  let bytes = 0;
  try {
    for (;;) {
      const piece = await calls.read(source, writer.count);
      if (piece === null) break;
      await writer.add(piece);
      bytes += piece.length;
      onProgress?.({ bytes, revision });
    }
    await writer.finish();
  } catch (error) {
    await writer.close();
    throw error;
  }
  await makeRoom(file);
  await moveIntoPlace(part, file);
  await calls.end(source);
  return writer.header;
}

/**
 * Whether an interrupted backup holds the very state that a new one would. Equal revisions do not prove that, because
 * changes of users and leases have no revision.
 */
function canResume(interrupted: BackupHeader, begun: Begun): boolean {
  const { index } = begun.source;
  return (
    index !== undefined &&
    index === interrupted.source?.index &&
    nameSameCluster(interrupted, begun) &&
    interrupted.possiblyStale === begun.possiblyStale
  );
}

/** Reopens an interrupted backup. Returns null if it has a different key, or if its server has dropped it. */
async function resume(calls: BackupCalls, part: string, key: BackupKey | null): Promise<BackupWriter | null> {
  const writer = await BackupWriter.resume(part, key);
  if (writer === null) return null;
  const { source } = writer.header;
  let isOpen = false;
  try {
    isOpen = source !== undefined && (await calls.isOpen(source, writer.count));
  } finally {
    if (!isOpen) await writer.close();
  }
  return isOpen ? writer : null;
}
