import { BackupError, openBackup } from '@seaworthy/client/backup';
import { systemClock, systemRandom } from '@seaworthy/core';

import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { Source, SourceOptions } from './source.ts';
import { writeSuccessor } from './write-successor.ts';

/** Reads and checks a file of `seaworthy backup`. */
export async function loadBackup({ file, key, skip, keepsAccess }: SourceOptions): Promise<Source> {
  const { header, chunks } = await openBackup(file, key);
  const machine = new KvStateMachine([systemRandom.uint32(), systemRandom.uint32()]);
  await machine.restore(chunks);
  // Not every header has a checksum.
  if (header.revision !== machine.revision)
    throw new BackupError(
      `the header of the backup is damaged: its state is at revision ${machine.revision}`,
    );
  const stale = header.possiblyStale === true ? ' (possibly stale: it may lack acknowledged writes)' : '';
  return {
    summary: `${machine.keys} keys at revision ${header.revision} of the cluster ${header.cluster}${stale}`,
    details: [],
    warnings: [],
    writtenAt: header.createdAt,
    highestNumber: machine.highestNumber,
    revisionOffset: 0,
    write: (storage, node) =>
      writeSuccessor(storage, machine, {
        ...node,
        keepsAccess,
        skip,
        random: systemRandom,
        clock: systemClock,
      }),
  };
}
