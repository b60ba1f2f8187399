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
import { encodeRecord, laterId, newRecord, randomId, unstartedId } from '@seaworthy/replica/internal';
import type { Storage } from '@seaworthy/storage-fs';
import { encodeAccess } from '../../machine/access/changes.ts';
import { encodeSuccession, floorAbove, successionIn } from '../../machine/entries/succession.ts';

/** The node whose data starts the new cluster. */
export interface Founder {
  readonly name: string;
  /** The node's member id in the old cluster. */
  readonly member: NodeId;
  /** Names that `--cluster` may still list. */
  readonly names: readonly string[];
  /** Peer addresses of nodes that join with their `--cluster` list. They become unstarted members. */
  readonly awaited?: readonly string[] | undefined;
  /**
   * The number above which new revisions, lease ids and session ids start, given about the highest one in the data;
   * see `floorAt`. Null: the snapshot has its floor already.
   */
  readonly floorFor: ((highest: number) => number) | null;
  /** The revision up to which the data is known to be committed; null if all of it is. */
  readonly committed: number | null;
  /** Whether the new cluster turns access control off. Users, roles and tokens stay. */
  readonly disablesAccess?: boolean;
  /** The id of the lost cluster, whose other survivors may then find out that they are not needed. */
  readonly predecessor?: string | undefined;
}

/** A cluster created from the data of one node. */
export interface NewCluster {
  readonly identity: string;
  /** Its only voter. */
  readonly member: NodeId;
  /** The last log position kept from the old cluster. */
  readonly kept: LogPosition;
  /**
   * Whether the data holds numbers above the founder's floor. The clock then no longer keeps two clusters
   * recovered from the same data from issuing the same numbers.
   */
  readonly isAheadOfClock: boolean;
}

/**
 * Makes this node the only voter of a new cluster, like etcd's `--force-new-cluster`. The new member identity
 * is written first, the configuration entry second. After a crash between the two, the old cluster rejects
 * the node as foreign, and the node cannot act alone because its log does not make it a voter. In the
 * opposite order, a member of the old cluster would hold an entry whose index and term its peers may have
 * used for a different entry, which breaks Raft's Log Matching property.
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
    // The node stopped while installing this snapshot. Finish the installation, as a normal start would.
    kept = { index: snapshot.index, term: snapshot.term };
    await logStore.reset(kept);
  }

  const directoryId = randomId(random);
  const member = laterId(founder.name, directoryId);
  const identity = randomId(random);
  const { floorFor, committed } = founder;
  const later = stored.entries.filter((entry) => entry.index > (snapshot?.index ?? 0));
  const highest = highestIn(later, committed ?? 0);
  const floor = floorFor?.(highest) ?? null;
  const index = logIndex(kept.index + (floor === null ? 1 : 2));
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
    succeeds: founder.predecessor === undefined ? undefined : { identity: founder.predecessor, ...kept },
  } as const;
  await note.write(encodeRecord({ ...newRecord(directoryId), place }));

  // A term above any in which entries were lost to damage, so that the node does not wait for peers to repair
  // them.
  const next = term(Math.max(stored.hardState.term, kept.term) + 1);
  const awaited = (founder.awaited ?? []).map((address) => [unstartedId('voter', random), address] as const);
  const learners = awaited.map(([id]) => id);
  const data = encodeConfiguration(configuration([member], learners, Object.fromEntries(awaited)));
  const successions: Entry[] =
    floor === null
      ? []
      : [
          {
            index: logIndex(index - 1),
            term: next,
            kind: 'command',
            data: encodeSuccession(floor, committed),
          },
        ];
  await logStore.append({
    hardState: { term: next, votedFor: null },
    entries: [
      // The succession comes first: a node counts as recovered once it is a voter, and power may fail between
      // the two.
      ...successions,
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
    isAheadOfClock: floor !== null && highest >= floor,
  };
}

/**
 * Estimates the highest number issued in a log that follows a snapshot at `revision`. Only succession entries
 * raise the numbers by much.
 */
function highestIn(entries: readonly Entry[], revision: number): number {
  return entries.reduce((highest, { kind, data }) => {
    const succession = kind === 'command' ? successionIn(data) : null;
    return succession === null ? highest : floorAbove(highest, succession.floor);
  }, revision);
}

function disableAccessAt(position: LogPosition): Entry {
  const data = encodeAccess({ do: 'disable' });
  // Write access to the data directory implies every permission.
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

/**
 * The entries salvaged from behind damage that continue the log without a gap. They equal the original
 * entries (see `salvaged` in core).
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
