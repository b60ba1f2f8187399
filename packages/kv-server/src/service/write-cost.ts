import type { Transaction } from '@seaworthy/client/wire';

import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import { copyCostOf } from '../machine/transactions/copy-cost.ts';
import { scanCostOf } from '../machine/transactions/scan-cost.ts';

/** Copied bytes reach neither the disk nor the peers, so this many count as one byte of a command. */
const COPIES_PER_BYTE = 8;

/** The work that a write causes on every replica, in addition to handling its own bytes. */
export interface WriteCost {
  /** The number of keys that its ranges scan. */
  readonly scanCost: number;
  /** The stored bytes that the write returns or rewrites. */
  readonly copiedBytes: number;
}

export const NO_COST: WriteCost = { scanCost: 0, copiedBytes: 0 };

/** The size that a write counts for in its batch and in its lane. */
export function sizeOf(command: Uint8Array, { copiedBytes }: WriteCost): number {
  return command.length + Math.floor(copiedBytes / COPIES_PER_BYTE);
}

export function costOf(transaction: Transaction, machine: KvStateMachine): WriteCost {
  return { scanCost: scanCostOf(transaction, machine), copiedBytes: copyCostOf(transaction, machine.store) };
}

/** A refused compare-and-set returns the current value, which may be far longer than its `command`. */
export function costOfCas(key: Uint8Array, command: Uint8Array, { store }: KvStateMachine): WriteCost {
  const location = store.currentLocationOf(key);
  const copiedBytes = location === null ? 0 : store.contentBytesAt(location);
  return copiedBytes > command.length ? { scanCost: 0, copiedBytes } : NO_COST;
}
