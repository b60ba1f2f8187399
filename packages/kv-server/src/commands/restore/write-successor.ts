import { logIndex, nodeId, term, type Clock, type Random } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { floorAbove, floorAt } from '@seaworthy/replica/internal';
import type { Storage } from '@seaworthy/storage-fs';

import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { forceNewCluster, type ServerFounder } from '../recover/force-new-cluster.ts';

/** The only member of a restored cluster. */
export interface FirstNode extends Pick<ServerFounder, 'isUnattended'> {
  readonly name: string;
  /** Names that `--cluster` may list. Default: only `name`. */
  readonly names?: readonly string[] | undefined;
  /** The peer addresses of the other nodes in that list. Default: none, in which case other nodes need `--join`. */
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
  /** The floor, which is the number from which new revisions continue. */
  readonly floor: number;
  /**
   * Whether the floor is ahead of the clock, so that two restores of one backup may issue the same numbers.
   */
  readonly isAheadOfClock: boolean;
}

/**
 * Computes the number from which revisions and ids continue after a restore. It is above `highest`, and at least
 * `least`. If `least` has 15 digits, the number is derived from the clock in microseconds. That is needed for a backup
 * that was taken before its store switched to such long numbers.
 */
export function successorOf(highest: number, least: number, wallMs: number): Successor {
  const byClock = floorAt(wallMs, Math.max(highest, least));
  const floor = Math.max(floorAbove(highest, byClock), least);
  return { floor, isAheadOfClock: floor > byClock };
}

/** @internal Initializes empty storage as the first node of a new cluster with the state of a backup. */
export async function writeSuccessor(
  storage: Storage,
  machine: KvStateMachine,
  { name, names = [name], awaited, isUnattended, keepsAccess, skip, random, clock }: SuccessorOptions,
): Promise<Successor> {
  const index = logIndex(Math.max(1, machine.lastIndex));
  // The next log entry is the succession, which starts the new cluster. Its index counts as an issued session id.
  const highest = machine.highestNumber + 2;
  const successor = successorOf(highest, machine.revision + skip, clock.wallNow());
  machine.succeed(machine.revision, keepsAccess);
  const member = nodeId(name);
  const meta = { index, term: term(1), id: 'restored', configuration: configuration([member]) };
  await storage.snapshotStore.write(meta, machine.snapshot());
  const floorFor = (): number => successor.floor;
  await forceNewCluster(
    storage,
    { name, member, names, awaited, isUnattended, floorFor, committed: null },
    random,
  );
  return successor;
}
