import { rulesAt } from '../level-rules.ts';

/**
 * The only byte of an entry at which every replica hashes its state. The entry changes nothing, and only servers
 * write it.
 */
const CHECKPOINT_OPERATION = 0xf7;

/** Returns null at a feature level without checkpoints. */
export function encodeCheckpoint(level: number): Uint8Array | null {
  return rulesAt(level).hasCheckpoints ? Uint8Array.of(CHECKPOINT_OPERATION) : null;
}

export function isCheckpoint(entry: Uint8Array, level: number): boolean {
  return entry[0] === CHECKPOINT_OPERATION && entry.length === 1 && rulesAt(level).hasCheckpoints;
}
