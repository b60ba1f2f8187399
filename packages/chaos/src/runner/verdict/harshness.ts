import { reachesMajority, type Effect } from '../history/effects.ts';
import type { FaultRecord } from '../history/event.ts';
import { hasEffect } from '../history/fault-record.ts';

/**
 * The effects, from the one that most often loses data to the mildest. A fault with none of them ranks second to last.
 */
const HARSHEST_FIRST: readonly Effect[] = [
  'loses-unsynced-data',
  'impairs-disk',
  'stops',
  'abandons-connections',
  'restarts',
  'interrupts-recovery',
  'changes-members',
  'cuts-links',
  'pauses',
  'changes-address',
  'shuts-down',
  'restarts-in-turn',
  'resets-connections',
  'moves-clocks',
  'degrades-links',
];

/** Sorts faults by their effects, and then by how many nodes they reach. */
export function byHarshness(a: FaultRecord, b: FaultRecord): number {
  return rankOf(a) - rankOf(b) || Number(reachesMajority(b)) - Number(reachesMajority(a));
}

function rankOf(fault: FaultRecord): number {
  // The restarts of a deployment are graceful.
  const isGraceful = hasEffect(fault, 'restarts-in-turn');
  const rank = HARSHEST_FIRST.findIndex(
    (one) => hasEffect(fault, one) && !(isGraceful && one === 'restarts'),
  );
  return rank < 0 ? HARSHEST_FIRST.length - 2 : rank;
}
