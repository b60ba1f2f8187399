import type { GiveEntriesEffect, LoadEntriesEffect } from '../raft/effect.ts';
import type { Entry } from '../raft/types.ts';
import type { SnapshotHost } from './snapshots.ts';
import type { NodeOptions } from './types.ts';

/** Reads entries that are no longer in memory, for a follower that lags or for a peer that lost them to damage. */
export function readStoredEntries(
  effect: LoadEntriesEffect | GiveEntriesEffect,
  { logStore, transport }: Pick<NodeOptions<unknown>, 'logStore' | 'transport'>,
  host: Pick<SnapshotHost, 'step' | 'fail' | 'isHalted' | 'raft'>,
): void {
  const { to, from, through, maxBytes } = effect;
  const onRead = (found: readonly Entry[] | null): void => {
    if (effect.type === 'load-entries')
      return void host.step({ type: 'entries-loaded', to, from, entries: found });
    const entries = found?.filter(({ term }) => term === effect.entriesTerm) ?? [];
    if (entries.length > 0 && !host.isHalted())
      transport.send(to, { type: 'entries-response', term: host.raft.view().term, from, entries });
  };
  logStore.read(from, through, maxBytes).then(onRead, (error: unknown) => host.fail(error));
}
