import { configuration, logIndex, nodeId, term, type Clock, type Random } from '@seaworthy/core';
import type { Storage } from '@seaworthy/storage-fs';

import { floorAbove, floorAt } from '../../machine/entries/succession.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { forceNewCluster } from '../recover/force-new-cluster.ts';

export interface SuccessorOptions {
  /** Of the first node. */
  readonly name: string;
  readonly keepsAccess: boolean;
  /** Revisions go on at least so far above those of the backup. */
  readonly skip: number;
  readonly random: Random;
  readonly clock: Pick<Clock, 'wallNow'>;
}

export interface Successor {
  /** Where revisions go on. */
  readonly floor: number;
  /** Whether the floor is ahead of the clock, which then does not keep the numbers of two successors apart. */
  readonly isAheadOfClock: boolean;
}

/** @internal Makes empty storage that of the first node of a new cluster, which goes on with the state of a backup. */
export async function writeSuccessor(
  storage: Storage,
  machine: KvStateMachine,
  { name, keepsAccess, skip, random, clock }: SuccessorOptions,
): Promise<Successor> {
  const byClock = floorAt(clock.wallNow());
  const index = logIndex(Math.max(1, machine.lastIndex));
  // The entry of the succession is the next one, and its index counts as a session id that was given out.
  const highest = machine.highestNumber + 2;
  const floor = Math.max(floorAbove(highest, byClock), machine.revision + skip);
  machine.succeed(machine.revision, keepsAccess);
  const member = nodeId(name);
  const meta = { index, term: term(1), id: 'restored', configuration: configuration([member]) };
  await storage.snapshotStore.write(meta, machine.snapshot());
  await forceNewCluster(storage, { name, member, names: [name], floor, committed: null }, random);
  return { floor, isAheadOfClock: floor > byClock };
}
