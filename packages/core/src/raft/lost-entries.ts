import type { LogPosition, LostEntries } from './types.ts';

/**
 * Returns `lost` if entries are still missing now that the log holds an entry at `reached`, or follows a snapshot at
 * that position. Returns null if nothing is missing any more, which is so in two cases:
 *
 * - The log has reached its former end. A node that holds an entry holds all entries before it (log matching, Raft
 *   §5.3), so the log is the same as before.
 * - The log holds an entry of a later term than the term in which the entries were lost. The leader of that later term
 *   was elected without this node, and so holds everything that was committed until then (leader completeness, §5.4.3).
 *   A node that holds one of that leader's entries holds all entries before it too.
 */
export function stillLost(lost: LostEntries | null, reached: LogPosition): LostEntries | null {
  if (lost === null || reached.term > lost.term) return null;
  const isWhole = reached.index === lost.last?.index && reached.term === lost.last.term;
  return isWhole ? null : lost;
}
