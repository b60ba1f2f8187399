import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';

import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { JsonApi } from '../json-api.ts';
import { BackupError, BackupWriter, type BackupHeader } from './backup-file.ts';

export interface BackupProgress {
  readonly bytes: number;
  readonly revision: number;
}

export interface BackupOptions {
  readonly signal?: AbortSignal | undefined;
  /** A secret of at least 16 characters with which the file is encrypted. Default: it is not. */
  readonly key?: string | undefined;
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
}

/** How long a server may take for one piece, attempts included. */
const PIECE_MS = 30_000;

/** Reads the state of a cluster from one server into a file, which has its name only when it is whole. */
export async function takeBackup(api: JsonApi, file: string, options: BackupOptions): Promise<BackupHeader> {
  const { signal, key = null, onProgress } = options;
  const part = `${file}.part`;
  const calls = { signal, timeoutMs: PIECE_MS };
  try {
    const writer = (await goOn(api, part, key, calls)) ?? (await begin(api, part, key, calls));
    const { source, revision } = writer.header;
    if (source === undefined) throw new Error('a backup that was begun has a source');
    const path = `backups/${source.id}`;
    let bytes = 0;
    try {
      for (;;) {
        const call = { method: 'GET', path: `${path}/${writer.count}` } as const;
        const { answer } = await api.ask(call, calls, [source.endpoint]);
        if (answer.flag('isLast')) break;
        const piece = Buffer.from(answer.text('data'), 'base64');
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
    // It would end by itself.
    await api.ask({ method: 'DELETE', path }, calls, [source.endpoint]).catch(() => undefined);
    return writer.header;
  } catch (error) {
    if (error instanceof BackupError)
      throw new SeaworthyError('invalid_argument', error.message, { cause: error });
    throw error;
  }
}

/** Older backups may be deleted next. Not every system lets a directory be synced. */
async function syncName(file: string): Promise<void> {
  const directory = await open(dirname(file), 'r').catch(() => null);
  await directory?.sync().catch(() => undefined);
  await directory?.close();
}

type Calls = Parameters<JsonApi['ask']>[1];

async function begin(api: JsonApi, part: string, key: string | null, calls: Calls): Promise<BackupWriter> {
  const members = await api.ask({ method: 'GET', path: 'members' }, calls);
  const { endpoint, answer } = await api.ask({ method: 'POST', path: 'backups' }, calls);
  const header = {
    cluster: members.answer.text('cluster'),
    createdAt: Date.now(),
    revision: answer.whole('revision'),
    keys: answer.whole('keys'),
    release: answer.text('release'),
    source: { endpoint, id: answer.text('id') },
  };
  return await BackupWriter.create(part, header, key);
}

/** Null where there is nothing to go on with: no file, one of another key, or one whose server has given it up. */
async function goOn(
  api: JsonApi,
  part: string,
  key: string | null,
  calls: Calls,
): Promise<BackupWriter | null> {
  const writer = await BackupWriter.resume(part, key);
  if (writer === null) return null;
  const { source } = writer.header;
  try {
    // It may be of another cluster.
    if (source !== undefined && api.knows(source.endpoint)) {
      const path = `backups/${source.id}/${writer.count}`;
      await api.ask({ method: 'GET', path }, { ...calls, timeoutMs: PIECE_MS / 10 }, [source.endpoint]);
      return writer;
    }
  } catch (error) {
    if (!isSeaworthyError(error) || calls.signal?.aborted === true) throw error;
  }
  await writer.close();
  return null;
}
