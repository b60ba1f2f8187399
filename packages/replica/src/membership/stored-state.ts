import type { Configuration, LogIndex, NodeId, SnapshotStore, StoredLog } from '@seaworthy/core';
import { decodeConfiguration } from '@seaworthy/core/internal';

import type { LogState } from './acknowledged.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberIdentity } from './member-record.ts';

/** What was in the data directory before this start. */
export interface StoredState {
  /** Whether the directory never had a term, a log or a snapshot. */
  readonly isBlank: boolean;
  readonly hasSnapshot: boolean;
  /** Whether the log was repaired and is now empty, and there is no snapshot. */
  readonly isRepairedToNothing: boolean;
  /** The newest configuration in the log or the snapshot, or null if neither has one. */
  readonly configuration: Configuration | null;
  readonly votedFor: NodeId | null;
  /** Undefined if part of the log was lost to damage. The node knows of that loss, and fetches the entries again. */
  readonly logState: LogState | undefined;
}

/** The ids of the members. Until the log has a configuration, the founders are the members. */
export function storedMembers(
  { founders }: Pick<MemberIdentity, 'founders'>,
  configuration: Configuration | null,
): readonly string[] {
  return configuration === null ? Object.keys(founders) : membersOf(configuration);
}

/** Reads a data directory's state before the Raft node is created. */
export async function readStoredState(
  load: (omitThrough: LogIndex) => Promise<StoredLog>,
  snapshotStore: SnapshotStore,
): Promise<StoredState> {
  const snapshot = await snapshotStore.latest();
  const { hardState, base, omitted, entries, lost } = await load(snapshot?.index ?? (0 as LogIndex));
  const unloaded = omitted?.configurations?.filter(({ index }) => index > (snapshot?.index ?? 0)) ?? [];
  const found = [...unloaded, ...entries]
    .filter(({ kind }) => kind === 'configuration')
    .map(({ data }) => decodeConfiguration(data))
    .findLast((decoded): decoded is Configuration => typeof decoded !== 'string');
  const newest = found ?? snapshot?.configuration ?? null;
  const isEmpty = snapshot === null && base.index === 0 && omitted === undefined && entries.length === 0;
  const logState = {
    term: Math.max(hardState.term, snapshot?.term ?? 0),
    lastIndex: Math.max(entries.at(-1)?.index ?? omitted?.through ?? base.index, snapshot?.index ?? 0),
    lastTerm: Math.max(entries.at(-1)?.term ?? omitted?.terms.at(-1)?.term ?? base.term, snapshot?.term ?? 0),
  };
  return {
    isBlank: isEmpty && (lost?.term ?? hardState.term) === 0,
    hasSnapshot: snapshot !== null,
    isRepairedToNothing: isEmpty && lost !== undefined,
    configuration: newest !== null && newest.voters.length > 0 ? newest : null,
    votedFor: hardState.votedFor,
    logState: lost === undefined ? logState : undefined,
  };
}
