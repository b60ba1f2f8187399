import { BackupError, openBackup } from '@seaworthy/client/backup';
import { systemClock, systemRandom } from '@seaworthy/core';

import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { Source, SourceOptions } from './source.ts';
import { writeSuccessor } from './write-successor.ts';

/** Reads and checks a file of `seaworthy backup`. */
export async function loadBackup(options: SourceOptions): Promise<Source> {
  const { header, chunks } = await openBackup(options.file, options.key);
  const machine = new KvStateMachine([systemRandom.uint32(), systemRandom.uint32()]);
  await machine.restore(chunks);
  // Not every header has a checksum.
  if (header.revision !== machine.revision)
    throw new BackupError(
      `the header of the backup is damaged: its state is at revision ${machine.revision}`,
    );
  const stale = header.possiblyStale === true ? ' (possibly stale: it may lack acknowledged writes)' : '';
  return {
    ...sourceOf(machine, options),
    summary: `${machine.keys} keys at revision ${header.revision} of the cluster ${header.cluster}${stale}`,
    details: [],
    warnings: [],
    writtenAt: header.createdAt,
  };
}

/** The parts of a source that follow from its state. */
export function sourceOf(
  machine: KvStateMachine,
  { skip, keepsAccess }: SourceOptions,
): Pick<Source, 'highestNumber' | 'revisionOffset' | 'write'> {
  return {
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
