/**
 * The first bugs of elections, log, reads, snapshots, storage and service by the SHA-256 of their ids. Four were passed over,
 * since no harm of theirs is known in a real process with default settings:
 * - `lease-kept-over-a-pause`: lease reads are off.
 * - `failed-sync-ignored`: on Linux a write syncs itself.
 * - `truncates-what-matches`: a connection does not reorder appends.
 * - `stuck-when-all-was-lost`: the transport tells the leader of lost appends.
 *
 * The next two by their hashes have the places of the last two.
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

/** The first ten may guide changes to the plan. */
export function setOf(id: string): 'tuning' | 'unseen' | undefined {
  if (!LOT.includes(id)) return undefined;
  return LOT.indexOf(id) < LOT.length / 2 ? 'tuning' : 'unseen';
}
