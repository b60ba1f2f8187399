import { stampChecked } from '@seaworthy/client/wire';
import { logIndex, type Entry, type LogPosition, type NodeId, type Random } from '@seaworthy/core';
import { configuration, encodeConfiguration } from '@seaworthy/core/internal';
import { floorAbove, keepLog, recordFounder, unstartedId, type Founder } from '@seaworthy/replica/internal';
import type { Storage } from '@seaworthy/storage-fs';

import { encodeAccess } from '../../machine/access/changes.ts';
import { encodeSuccession, successionIn } from '../../machine/entries/succession.ts';

/** The node whose data starts the new cluster, and the settings for the first entries of that cluster. */
export interface ServerFounder extends Founder {
  /** Peer addresses of nodes that join with their `--cluster` list. They become unstarted members. */
  readonly awaited?: readonly string[] | undefined;
  /**
   * Returns the floor, which is the number above which new revisions, lease ids and session ids start (see `floorAt`).
   * Its argument is an estimate of the highest number in the data. This field is null if the snapshot already has its
   * floor.
   */
  readonly floorFor: ((highest: number) => number) | null;
  /** The revision up to which the data is known to be committed, or null if all the data is committed. */
  readonly committed: number | null;
  /** Whether the new cluster turns access control off. Users, roles and tokens are kept. */
  readonly disablesAccess?: boolean;
}

/** A cluster created from the data of one node. */
export interface NewCluster {
  readonly identity: string;
  /** Its only voter. */
  readonly member: NodeId;
  /** The last log position kept from the old cluster. */
  readonly kept: LogPosition;
  /**
   * Whether the data already holds numbers above the floor that the clock gives. In that case, two clusters that are
   * recovered from the same data may issue the same numbers.
   */
  readonly isAheadOfClock: boolean;
}

/** Makes this node the only voter of a new cluster, like etcd's `--force-new-cluster`. */
export async function forceNewCluster(
  storage: Storage,
  founder: ServerFounder,
  random: Random,
): Promise<NewCluster> {
  const { kept, entries, nextTerm: next } = await keepLog(storage);
  const { floorFor, committed } = founder;
  const highest = highestIn(entries, committed ?? 0);
  const floor = floorFor?.(highest) ?? null;
  const index = logIndex(kept.index + (floor === null ? 1 : 2));
  const { id: member, identity } = await recordFounder(storage.note, founder, kept, index, random);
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
  await storage.logStore.append({
    hardState: { term: next, votedFor: null },
    entries: [
      // The succession entry, which raises the revisions and ids, comes before the configuration. A node counts as
      // recovered once it is a voter, and the power may fail between the two entries.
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
