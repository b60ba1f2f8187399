import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';

import { BackupError } from '../../backup/backup-error.ts';
import { BackupWriter } from '../../backup/backup-file.ts';
import type { BackupHeader, BackupKey } from '../../backup/backup-types.ts';
import { SeaworthyError } from '../../errors.ts';
import { isSerializable } from '../../options.ts';
import { ANY, optionsCheck } from '../../system/check-options.ts';
import type { JsonApi } from '../http/json-api.ts';
import { withConnection } from '../http/sticky-connection.ts';
import { BackupCalls } from './backup-calls.ts';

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
}

const checkBackupOptions = optionsCheck<BackupOptions>({
  signal: ANY,
  key: ANY,
  consistency: ANY,
  onProgress: ANY,
});

/**
 * Downloads a cluster's state from one server into `<file>.part`, and renames that to `file` once
 * it is complete.
 */
export async function takeBackup(api: JsonApi, file: string, options: BackupOptions): Promise<BackupHeader> {
  checkBackupOptions('backup', options);
  try {
    return await withConnection((connection) =>
      take(new BackupCalls(api, connection, options.signal), file, options),
    );
  } catch (error) {
    if (error instanceof BackupError)
      throw new SeaworthyError('invalid_argument', error.message, { cause: error });
    throw error;
  }
}

async function take(calls: BackupCalls, file: string, options: BackupOptions): Promise<BackupHeader> {
  const { key = null, onProgress } = options;
  const serializable = isSerializable({ consistency: options.consistency });
  const part = `${file}.part`;
  const writer =
    (await resume(calls, part, key, serializable)) ??
    (await BackupWriter.create(part, await calls.begin(serializable), key));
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
  await rename(part, file);
  await syncName(file);
  // Best effort: the server also drops the backup after a timeout.
  await calls.end(source).catch(() => undefined);
  return writer.header;
}

/**
 * Makes the rename durable, because older backups may be deleted next. Not every system can sync a
 * directory.
 */
async function syncName(file: string): Promise<void> {
  const directory = await open(dirname(file), 'r').catch(() => null);
  await directory?.sync().catch(() => undefined);
  await directory?.close();
}

/**
 * Reopens an interrupted backup. Returns null if it cannot be resumed. That is the case if the partial file is missing
 * or has a different key, if the server has dropped the backup, or if the backup is possibly stale but a current one is
 * wanted.
 */
async function resume(
  calls: BackupCalls,
  part: string,
  key: BackupKey | null,
  serializable: boolean,
): Promise<BackupWriter | null> {
  const writer = await BackupWriter.resume(part, key);
  if (writer === null) return null;
  const { source, possiblyStale = false } = writer.header;
  let isOpen = false;
  try {
    isOpen =
      source !== undefined && (serializable || !possiblyStale) && (await calls.isOpen(source, writer.count));
  } finally {
    if (!isOpen) await writer.close();
  }
  return isOpen ? writer : null;
}
