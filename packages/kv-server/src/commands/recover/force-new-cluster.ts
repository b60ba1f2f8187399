import {
  configuration,
  encodeConfiguration,
  logIndex,
  term,
  TermRuns,
  type Entry,
  type LogPosition,
  type NodeId,
  type Random,
  type SnapshotMeta,
  type StoredLog,
} from '@seaworthy/core';
import { stampChecked } from '@seaworthy/client/wire';
import type { Storage } from '@seaworthy/storage-fs';
import { encodeAccess } from '../../machine/access/changes.ts';
import { encodeSuccession, floorAbove, successionIn } from '../../machine/entries/succession.ts';
import { randomId, laterId } from '../../members/member-id.ts';
import { encodeRecord, newRecord } from '../../members/member-record.ts';

/** Who begins a new cluster with its data. */
export interface Founder {
  readonly name: string;
  /** What it was in the old cluster. */
  readonly member: NodeId;
  /** Names that `--cluster` may go on to list. */
  readonly names: readonly string[];
  /** Above which revisions, lease ids and session ids go on; see `floorAt`. */
  readonly floor: number;
  /** The revision up to which its data are known to be committed; null if all of them are. */
  readonly committed: number | null;
  /** Whether the new cluster turns access control off. Users, roles and tokens stay. */
  readonly disablesAccess?: boolean;
}

/** A cluster that goes on with the data of one node. */
export interface NewCluster {
  readonly identity: string;
  /** Its only voter. */
  readonly member: NodeId;
  /** Everything up to here is kept. */
  readonly kept: LogPosition;
  /** Whether the data hold numbers above the founder's floor, so that the clock does not keep two successors apart. */
  readonly isAheadOfClock: boolean;
}

/**
 * Makes the node whose storage this is the only voter of a new cluster. The new place is written first, the entry that
 * gives it the vote second. In between, the old cluster already refuses the node, as one of another cluster, and the node, which
 * has no vote by its log, cannot do anything alone. The other way round, a node of the old cluster would hold an entry of a term
 * in which others may have made a different one at the same place, and to Raft the two would be the same.
 */
export async function forceNewCluster(
  { logStore, snapshotStore, note }: Storage,
  founder: Founder,
  random: Random,
): Promise<NewCluster> {
  const snapshot = await snapshotStore.latest();
  const loaded = await logStore.load(snapshot?.index ?? logIndex(0));
  const saved = savedBehind(loaded);
  if (saved.length > 0) await logStore.append({ hardState: null, entries: saved });
  const stored = { ...loaded, entries: [...loaded.entries, ...saved] };
  let kept = lastOf(stored);
  if (snapshot !== null && !holds(stored, snapshot)) {
    // It was received just before the node stopped; each start ends what was begun then.
    kept = { index: snapshot.index, term: snapshot.term };
    await logStore.reset(kept);
  }

  const directoryId = randomId(random);
  const member = laterId(founder.name, directoryId);
  const identity = randomId(random);
  const index = logIndex(kept.index + 2);
  const place = {
    id: member,
    identity,
    founders: {},
    addresses: {},
    since: index,
    wants: 'voter',
    replaces: founder.member,
    names: founder.names,
    removed: false,
  } as const;
  await note.write(encodeRecord({ ...newRecord(directoryId), place }));

  // Of a later term than any in which entries were lost to damage, so that nobody is waited for to bring them.
  const next = term(Math.max(stored.hardState.term, kept.term) + 1);
  const data = encodeConfiguration(configuration([member]));
  const succession = encodeSuccession(founder.floor, founder.committed);
  await logStore.append({
    hardState: { term: next, votedFor: null },
    entries: [
      // First: a node that has its vote is taken for recovered, and the power may go between the two.
      { index: logIndex(index - 1), term: next, kind: 'command', data: succession },
      { index, term: next, kind: 'configuration', data },
      ...(founder.disablesAccess === true
        ? [disableAccessAt({ index: logIndex(index + 1), term: next })]
        : []),
    ],
  });
  return {
    identity,
    member,
    kept,
    isAheadOfClock: highestIn(stored, founder.committed ?? 0) >= founder.floor,
  };
}

/** About the highest number in a log that follows a snapshot at `revision`: only successions raise numbers by much. */
function highestIn({ entries }: StoredLog, revision: number): number {
  return entries.reduce((highest, { kind, data }) => {
    const succession = kind === 'command' ? successionIn(data) : null;
    return succession === null ? highest : floorAbove(highest, succession.floor);
  }, revision);
}

function disableAccessAt(position: LogPosition): Entry {
  const data = encodeAccess({ do: 'disable' });
  // Who may write to the data directory may do everything.
  stampChecked(data);
  return { ...position, kind: 'command', data };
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

/** What could be read behind damage and follows the log without a gap: it is what stood there (see `salvaged` of core). */
function savedBehind(stored: StoredLog): readonly Entry[] {
  const { salvaged = [] } = stored;
  const last = lastOf(stored);
  const start = salvaged.findIndex(({ index }) => index === last.index + 1);
  const before = salvaged[start - 1]?.index === last.index ? salvaged[start - 1] : salvaged[start];
  if (start < 0 || before?.term !== last.term) return [];
  const end = salvaged.findIndex(({ index }, at) => at >= start && index !== last.index + 1 + at - start);
  return salvaged.slice(start, end < 0 ? salvaged.length : end);
}
