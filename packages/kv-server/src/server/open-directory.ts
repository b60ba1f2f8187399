import { decodeRecord, given, LOG_OPTIONS } from '@seaworthy/replica/internal';
import { openStorage, type Storage } from '@seaworthy/storage-fs';

import type { CompleteOptions, OpenStorage } from './server-options.ts';

/**
 * Opens the custom storage, or else the data directory. By default, damaged data are dropped only if there
 * are peers to restore them from, according to the options (`hasOthers`) or the member record.
 */
export async function openDirectory(options: CompleteOptions, hasOthers: boolean): Promise<OpenStorage> {
  const { openStorage: open, repair } = options;
  if (open !== undefined) return await open();
  const storage = await openWith(options, repair ?? hasOthers);
  if (repair !== undefined || hasOthers) return storage;
  const note = await storage.note.read();
  const memberIdentity = note === null ? null : decodeRecord(note).place;
  if (
    memberIdentity === null ||
    (memberIdentity.since === 0 && Object.keys(memberIdentity.founders).length < 2)
  )
    return storage;
  await storage.close();
  return await openWith(options, true);
}

async function openWith(options: CompleteOptions, repair: boolean): Promise<Storage> {
  const { dataDirectory, clusterId, id, random, clock } = options;
  return await openStorage({
    ...given(options, LOG_OPTIONS),
    directory: dataDirectory,
    clusterId,
    nodeId: id,
    random,
    clock,
    repair,
    onWarning: ({ code, message }) => options.onWarning({ component: 'storage', code, message }),
  });
}
