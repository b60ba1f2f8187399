/**
 * The newest feature level, comparable to etcd's cluster version. A cluster runs at the highest level that all its
 * members support. It uses the operations, settings and snapshot sections of a level only once it has reached that
 * level.
 *
 * - Level 1: single keys.
 * - Level 2: key order, history, transactions, watches and leases.
 * - Level 3: users and their rights.
 * - Level 4: granting a single role or permission, logins, and limits on listing leases.
 * - Level 5: succession, watches from the compacted revision, expired logins that can still renew leases, overhead in
 *   the quota, a limit for answers, checkpoints, and alarms.
 * - Level 6: strict access rules, and a limit on logins that is shared fairly among users. Large changes are no longer
 *   kept at the compacted revision.
 */
export const NEWEST_LEVEL = 6;

/**
 * The feature level that introduced successions (see `succession.ts`). A succession entry raises the cluster to this
 * level by itself, which is safe because the cluster has only one member at that point.
 */
export const SUCCESSION_LEVEL = 5;

/** The level from which `apply` enforces the limits of `transactions/limits.ts`. */
export const WORK_LIMITS_LEVEL = 5;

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
