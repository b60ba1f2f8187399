import { logIndex, term, type LogIndex, type SnapshotMeta } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import type { Storage } from '@seaworthy/storage-fs';
import { inspectStorage } from '@seaworthy/storage-fs/internal';

import { ReplicaError } from '../errors.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { MemberOptions } from '../node/member-options.ts';
import { floorAbove, floorAt, SHORT_LIMIT } from '../util/floor.ts';
import { recordFounder, type Founder } from './founder.ts';
import type { KeptLog } from './keep-log.ts';
import type { DirectoryOptions } from './types.ts';

/*
 * The numbers that a replica issues, which are `context.index` and the session ids, are indexes of its log. To avoid
 * reusing them, the log of a restored or recovered cluster begins at a high index that is derived from the clock (see
 * util/floor.ts). The log starts with a snapshot of the old state. That snapshot also holds the new configuration, so
 * the new cluster exists as soon as the snapshot is stored.
 */

/**
 * Terms are fencing tokens too, so they also jump ahead. The new term grows by 100 for each second on the clock, which
 * keeps it below the limit of 2^40 that peers accept.
 */
const INDEXES_PER_TERM = 1_000;

const AHEAD_OF_CLOCK =
  'the new indexes are ahead of the clock, because the clock of this machine is behind, or the cluster has used more than 100,000 indexes a second. ' +
  'Until the clock has caught up, another restore or recovery of these data may repeat indexes, terms and session ids';

/**
 * Returns the index at which the log of a new cluster begins, given the highest index in the old data. Throws
 * `invalid_argument` if the clock is far ahead.
 */
export function firstIndexAfter(highest: number, { clock, onWarning }: MemberOptions): LogIndex {
  const now = clock.wallNow();
  const byClock = floorAt(now, highest);
  if (byClock >= SHORT_LIMIT)
    throw new ReplicaError(
      'invalid_argument',
      `the clock of this machine shows ${now} ms since 1970, which is decades ahead and gives indexes of more than 14 digits. Indexes never go back, so correct the clock first`,
    );
  if (byClock <= highest) onWarning({ component: 'server', code: 'ahead_of_clock', message: AHEAD_OF_CLOCK });
  return logIndex(floorAbove(highest, byClock));
}

/** Makes the founder the only voter of a new cluster, whose state at `index` is `snapshot`. Its old log stays until {@link dropOldLog}. */
export async function succeed(
  storage: Storage,
  { founder, log, index }: { readonly founder: Founder; readonly log: KeptLog; readonly index: LogIndex },
  snapshot: AsyncIterable<Uint8Array>,
  { random }: MemberOptions,
): Promise<SnapshotMeta> {
  const { id, identity } = await recordFounder(storage.note, founder, log.kept, index, random);
  const firstTerm = term(Math.max(log.nextTerm, Math.floor(index / INDEXES_PER_TERM)));
  const meta = { index, term: firstTerm, id: identity, configuration: configuration([id]) };
  await storage.snapshotStore.write(meta, snapshot);
  return meta;
}

/**
 * Checks that a machine can restore the snapshot that {@link succeed} stored. If it cannot, the snapshot is removed.
 */
export async function verifySnapshot(
  makeMachine: () => ReplicatedMachine,
  { snapshotStore }: Storage,
  meta: SnapshotMeta,
  { dataDirectory, fileSystem }: DirectoryOptions,
): Promise<void> {
  try {
    await makeMachine().restore(snapshotStore.read(meta));
  } catch (error) {
    const { path, snapshots } = await inspectStorage(dataDirectory, fileSystem);
    for (const snapshot of snapshots) if (snapshot.id === meta.id) await fileSystem.remove(snapshot.path);
    await fileSystem.syncDirectory(`${path}/snapshots`);
    throw error;
  }
}

/**
 * Makes the log begin at the snapshot that {@link succeed} stored. If the process crashes before this step, the next
 * start completes it.
 */
export async function dropOldLog({ logStore }: Storage, meta: SnapshotMeta): Promise<void> {
  await logStore.append({ hardState: { term: meta.term, votedFor: null }, entries: [] });
  await logStore.reset({ index: meta.index, term: meta.term });
}
