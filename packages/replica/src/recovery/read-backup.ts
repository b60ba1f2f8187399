import type { SnapshotStore } from '@seaworthy/core';

import { ReplicaError } from '../errors.ts';
import { encodeBackup } from './backup-format.ts';

/**
 * Streams the newest stored snapshot as a backup. The snapshot must cover `applied`. Since it is read from the disk, a
 * slow reader holds no state in memory, and the state machine is never asked for two snapshots at once.
 */
export async function* readBackup(
  store: SnapshotStore,
  applied: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void, undefined> {
  const meta = await store.latest();
  // If the newest snapshot is damaged, the store sets it aside and offers the previous snapshot, which may be too old.
  if (meta === null || meta.index < applied)
    throw new ReplicaError('snapshot_failed', 'the snapshot for the backup is damaged; check the disk');
  for await (const chunk of encodeBackup({ index: meta.index }, store.read(meta))) {
    if (signal?.aborted === true)
      throw new ReplicaError('aborted', 'the backup was aborted', { cause: signal.reason });
    yield chunk;
  }
}
