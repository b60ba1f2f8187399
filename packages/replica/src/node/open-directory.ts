import { openStorage, type Storage } from '@seaworthy/storage-fs';

import { decodeRecord } from '../membership/member-record.ts';
import { given, LOG_OPTIONS } from './engine-options.ts';
import type { MemberOptions, OpenStorage } from './member-options.ts';

/**
 * Opens the custom storage, or else the data directory. By default, damaged data are dropped only if there are peers
 * from which they can be restored. Such peers may be known from the options (`hasOthers`) or from the member record.
 */
export async function openDirectory(options: MemberOptions, hasOthers: boolean): Promise<OpenStorage> {
  const { openStorage: open, repair } = options;
  if (open !== undefined) return await open();
  const storage = await openFiles(options, repair ?? hasOthers);
  if (repair !== undefined || hasOthers) return storage;
  const note = await storage.note.read();
  const memberIdentity = note === null ? null : decodeRecord(note).place;
  if (
    memberIdentity === null ||
    (memberIdentity.since === 0 && Object.keys(memberIdentity.founders).length < 2)
  )
    return storage;
  await storage.close();
  return await openFiles(options, true);
}

/** Opens the data directory itself. */
export async function openFiles(options: MemberOptions, repair: boolean): Promise<Storage> {
  const { dataDirectory, clusterId, id, random, clock } = options;
  return await openStorage({
    ...given(options, [...LOG_OPTIONS, 'fileSystem', 'onSync', 'delaysCommits']),
    directory: dataDirectory,
    clusterId,
    nodeId: id,
    random,
    clock,
    repair,
    onWarning: ({ code, message }) => options.onWarning({ component: 'storage', code, message }),
  });
}
