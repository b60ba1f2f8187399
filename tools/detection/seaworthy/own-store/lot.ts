/**
 * A pseudo-random sample of the planted bugs in elections, log, reads, snapshots, storage and service: the first bugs
 * when they are sorted by the SHA-256 of their ids. Four bugs were skipped, because they are not known to do harm in a
 * real process with default settings:
 * - `lease-kept-over-a-pause`: lease reads are off.
 * - `failed-sync-ignored`: on Linux, each write is synced as part of the write call.
 * - `truncates-what-matches`: a connection does not reorder appends.
 * - `stuck-when-all-was-lost`: the transport tells the leader of lost appends.
 *
 * The last two of these were replaced, at the same positions, by the next two bugs in hash order.
 */
export const LOT: readonly string[] = [
  'no-sessions',
  'read-request-confirms-any-leader',
  'checksums-ignored',
  'previous-term-ignored',
  'term-not-persisted',
  'read-index-before-own-entry',
  'self-vote-before-durable',
  'match-from-heartbeat',
  'valid-prefix-dropped',
  'compare-with-a-stale-value',
  'applies-uncommitted',
  'sessions-evicted-by-batch',
  'unknown-follower-gets-no-snapshot',
  'snapshot-boundary-off-by-one',
  'learners-decide',
  'snapshot-taken-late',
  'writes-not-synced',
  'expired-session-revived',
  'heartbeat-commits-unbounded',
  'never-backs-off',
];

/** The first ten bugs may be used to tune the fault plan. */
export function setOf(id: string): 'tuning' | 'unseen' | undefined {
  if (!LOT.includes(id)) return undefined;
  return LOT.indexOf(id) < LOT.length / 2 ? 'tuning' : 'unseen';
}
