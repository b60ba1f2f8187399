/** The feature level that knows checkpoints. */
const CHECKPOINT_LEVEL = 5;

/** The only byte of an entry at which every replica digests its state. It changes nothing; servers alone write it. */
const CHECKPOINT_OPERATION = 0xf7;

/** Null at a level that does not know it. */
export function encodeCheckpoint(level: number): Uint8Array | null {
  return level >= CHECKPOINT_LEVEL ? Uint8Array.of(CHECKPOINT_OPERATION) : null;
}

export function isCheckpoint(entry: Uint8Array, level: number): boolean {
  return entry[0] === CHECKPOINT_OPERATION && entry.length === 1 && level >= CHECKPOINT_LEVEL;
}
