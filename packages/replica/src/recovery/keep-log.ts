import {
  logIndex,
  term,
  type Entry,
  type LogPosition,
  type SnapshotMeta,
  type StoredLog,
  type Term,
} from '@seaworthy/core';
import { TermRuns } from '@seaworthy/core/internal';
import type { Storage } from '@seaworthy/storage-fs';

/** What a new cluster takes over from the storage of one node. */
export interface KeptLog {
  readonly snapshot: SnapshotMeta | null;
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[];
  /** The last position in the snapshot or the entries. */
  readonly kept: LogPosition;
  /**
   * A term that is higher than any term in which entries were lost to damage. In this term, the node does not wait for
   * peers to repair those entries.
   */
  readonly nextTerm: Term;
}

/** Loads the log of a node that has no peer left. If the log is damaged, it keeps everything that can be salvaged. */
export async function keepLog({ logStore, snapshotStore }: Storage): Promise<KeptLog> {
  const snapshot = await snapshotStore.latest();
  const loaded = await logStore.load(snapshot?.index ?? logIndex(0));
  const saved = savedBehind(loaded);
  if (saved.length > 0) await logStore.append({ hardState: null, entries: saved });
  const stored = { ...loaded, entries: [...loaded.entries, ...saved] };
  let kept = lastOf(stored);
  if (snapshot !== null && !holds(stored, snapshot)) {
    // The node stopped while installing this snapshot. Finish the installation, as a normal start would.
    kept = { index: snapshot.index, term: snapshot.term };
    await logStore.reset(kept);
  }
  const entries = stored.entries.filter(({ index }) => index > (snapshot?.index ?? 0) && index <= kept.index);
  return { snapshot, entries, kept, nextTerm: term(Math.max(stored.hardState.term, kept.term) + 1) };
}

function lastOf({ base, omitted, entries }: StoredLog): LogPosition {
  const last = entries.at(-1);
  if (last !== undefined) return { index: last.index, term: last.term };
  if (omitted === undefined) return base;
  return { index: omitted.through, term: new TermRuns(omitted).at(omitted.through) ?? base.term };
}

/** Whether the log holds the position of a snapshot. */
function holds({ base, omitted, entries }: StoredLog, { index, term: ofTerm }: SnapshotMeta): boolean {
  if (index === base.index) return ofTerm === base.term;
  const found = entries.find((entry) => entry.index === index)?.term ?? new TermRuns(omitted).at(index);
  return found === ofTerm;
}

/**
 * Returns the entries that were salvaged from beyond the damage and that continue the log without a gap. They are equal
 * to the original entries (see `salvaged` in core).
 */
function savedBehind(stored: StoredLog): readonly Entry[] {
  const { salvaged = [] } = stored;
  const last = lastOf(stored);
  const start = salvaged.findIndex(({ index }) => index === last.index + 1);
  const before = salvaged[start - 1]?.index === last.index ? salvaged[start - 1] : salvaged[start];
  if (start < 0 || before?.term !== last.term) return [];
  const end = salvaged.findIndex(({ index }, at) => at >= start && index !== last.index + 1 + at - start);
  return salvaged.slice(start, end < 0 ? salvaged.length : end);
}
