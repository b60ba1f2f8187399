/*
 * The rules of each feature level. This is the one place that knows how old logs and snapshots differ from new ones.
 *
 * A log records when its cluster raised the level, and each entry must be applied by the rules of the level at which it
 * was written. Otherwise a replay would reach a state that the cluster never had. So a rule never changes its level or
 * its meaning, and a new behaviour of `apply` needs a new rule at a new level. A server takes no requests below
 * `SERVING_LEVEL`, so the rules up to that level matter only for reading old data.
 */
import { NEWEST_LEVEL } from './entries/level.ts';

/** The level from which each rule holds. Level 1 has single keys and sessions. */
const FIRST_LEVEL = {
  /** The store keeps history and leases, and a snapshot has format version 2, which holds them. */
  keepsHistory: 2,
  hasTransactions: 2,
  /** An entry that cannot be decoded stops the replica. Without this rule, the entry is refused. */
  stopsAtUnreadable: 2,

  /** There are users, roles and tokens. */
  hasAccessControl: 3,
  /** A batch may begin with the trace contexts of its commands. */
  hasTraces: 3,

  /** A login can be told from other tokens. If the tokens are at their limit, a login is evicted. */
  marksLogins: 4,
  /** Lists of leases, and of a lease's keys, count against the budget of a transaction. */
  limitsLeaseLists: 4,
  /** A key can be written again with its lease even if the lease has the most keys allowed. */
  rewritesKeysOfFullLease: 4,

  /** Entries name their senders, whose rights are checked when the entry is applied. */
  checksSenders: 5,
  /** The access change `create-root` exists. */
  hasCreateRoot: 5,
  /** An expired login stays until its slot is needed, because etcd's clients keep using it to renew their leases. */
  keepsExpiredLogins: 5,
  hasAlarms: 5,
  hasCheckpoints: 5,
  /** A snapshot records the compacted revision, and the lower bounds that a succession has set. */
  recordsBounds: 5,
  /** A compaction keeps the changes of the compacted revision itself, so that a watch can begin there. */
  keepsCompactedRevision: 5,
  /** The limits of `transactions/limits.ts` apply, and only a limited number of leased keys expires at once. */
  limitsWork: 5,
  /** The count of keys in a snapshot is exact. Without this rule, a key may have vanished at its 2^32nd change. */
  countsKeysExactly: 5,

  /** Access changes may have the field `strict`. */
  hasStrictAccess: 6,
  /** Logins have a limit of their own, at which the user with the most logins loses one. */
  sharesLoginsFairly: 6,
  /** A compaction drops the changes of the compacted revision if they hold much memory. */
  dropsLargeCompactedRevision: 6,
} as const;

export type LevelRules = { readonly [Rule in keyof typeof FIRST_LEVEL]: boolean };

/** Computed in advance, because `apply` consults the rules for every command. */
const RULES: readonly LevelRules[] = Array.from({ length: NEWEST_LEVEL + 1 }, (_, level) => {
  const rules = Object.entries(FIRST_LEVEL).map(([rule, first]) => [rule, level >= first]);
  return Object.fromEntries(rules) as LevelRules;
});

/** The rules of a level up to `NEWEST_LEVEL`. */
export function rulesAt(level: number): LevelRules {
  return RULES[level] as LevelRules;
}
