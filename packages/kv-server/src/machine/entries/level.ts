/**
 * The newest feature level, comparable to etcd's cluster version. A cluster runs at the highest level that all its
 * members support. `level-rules.ts` says what each level adds.
 */
export const NEWEST_LEVEL = 6;

/**
 * The level from which a server takes requests. Every release that can be a peer of this one supports it, so a leader
 * raises the cluster to this level without asking the members.
 */
export const SERVING_LEVEL = 6;

/**
 * The feature level that introduced successions (see `succession.ts`). A succession entry raises the cluster to this
 * level by itself, which is safe because the cluster has only one member at that point.
 */
export const SUCCESSION_LEVEL = 5;

/**
 * The first byte of an entry that raises the level. The second byte is the new level. Only servers write this
 * entry.
 */
const LEVEL_OPERATION = 0xf2;

export function encodeLevel(level: number): Uint8Array {
  return Uint8Array.of(LEVEL_OPERATION, level);
}

/** The level in an entry; null if it is another kind of entry. */
export function levelIn(entry: Uint8Array): number | null {
  return entry[0] === LEVEL_OPERATION && entry.length === 2 ? (entry[1] as number) : null;
}

/** Throws if the entry at `index` raises the level to one that this release does not know. */
export function checkLevel(index: number, level: number): void {
  if (level > NEWEST_LEVEL)
    throw new UnreadableEntryError(
      index,
      `it raises the feature level to ${level}, and this release knows ${NEWEST_LEVEL}`,
    );
}

/**
 * The error for an entry that this release does not understand. Skipping such an entry would make this replica diverge.
 */
export class UnreadableEntryError extends Error {
  override readonly name = 'UnreadableEntryError';
  readonly code = 'unreadable_entry';
  readonly retryable = false;

  constructor(index: number, why: string) {
    super(
      `entry ${index} of the log cannot be read: ${why}. Start this node with the release that the others have`,
    );
  }
}
