import { configuration, logIndex, nodeId, term, type Clock, type Random } from '@seaworthy/core';
import type { Storage } from '@seaworthy/storage-fs';

import { floorAbove, floorAt } from '../../machine/entries/succession.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { forceNewCluster } from '../recover/force-new-cluster.ts';

/** The only member of a restored cluster. */
export interface FirstNode {
  readonly name: string;
  /** Names that `--cluster` may list. Default: only `name`. */
  readonly names?: readonly string[] | undefined;
  /** Peer addresses of the other nodes of that list. Default: none, so that they need `--join`. */
  readonly awaited?: readonly string[] | undefined;
}

export interface SuccessorOptions extends FirstNode {
  readonly keepsAccess: boolean;
  /** The minimum gap between the backup's revision and new revisions. */
  readonly skip: number;
  readonly random: Random;
  readonly clock: Pick<Clock, 'wallNow'>;
}

export interface Successor {
  /** The number at which revisions continue. */
  readonly floor: number;
  /**
   * Whether the floor is ahead of the clock, so that two restores of one backup may issue the same numbers.
   */
  readonly isAheadOfClock: boolean;
}

/** @internal Initializes empty storage as the first node of a new cluster with the state of a backup. */
export async function writeSuccessor(
  storage: Storage,
  machine: KvStateMachine,
  { name, names = [name], awaited, keepsAccess, skip, random, clock }: SuccessorOptions,
): Promise<Successor> {
  const byClock = floorAt(clock.wallNow());
  const index = logIndex(Math.max(1, machine.lastIndex));
  // The succession is the next entry, and its index counts as an issued session id.
  const highest = machine.highestNumber + 2;
  const floor = Math.max(floorAbove(highest, byClock), machine.revision + skip);
  machine.succeed(machine.revision, keepsAccess);
  const member = nodeId(name);
  const meta = { index, term: term(1), id: 'restored', configuration: configuration([member]) };
  await storage.snapshotStore.write(meta, machine.snapshot());
  await forceNewCluster(storage, { name, member, names, awaited, floor, committed: null }, random);
  return { floor, isAheadOfClock: floor > byClock };
}
