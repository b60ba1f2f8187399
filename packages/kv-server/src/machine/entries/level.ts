/**
 * The newest feature level, comparable to etcd's cluster version. A cluster runs at the highest level that
 * all members support, and uses a level's operations, settings and snapshot sections only from then on. Level
 * 1: single keys. 2: order, history, transactions, watches and leases. 3: users and their rights. 4: single
 * grants, logins, bounded lists of leases. 5: succession, watches from the compacted revision, expired logins
 * that still renew leases, overhead in the quota, a limit for answers, checkpoints, alarms. 6: strict access
 * rules, a limit of logins that is shared fairly among users, and no large changes kept at the compacted revision.
 */
export const NEWEST_LEVEL = 6;

/** The level that knows a succession. Its entry raises the level to this, as the cluster has a single member then. */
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

/** An entry that this release does not understand. Skipping it would make this replica diverge. */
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
