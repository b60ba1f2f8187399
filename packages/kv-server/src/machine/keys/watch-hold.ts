import type { Journal } from './journal.ts';
import { CHANGE_OVERHEAD_BYTES } from './overhead.ts';

/** The part of the history that the watches on this replica still need. It is not replicated state. */
export interface WatchHold {
  /** The compacted changes after this revision stay in memory. */
  readonly after: number;
  /** If the held changes exceed this many bytes, the oldest are freed anyway. */
  readonly maxBytes: number;
  /** Called between transactions, before the changes up to a revision are compacted. */
  onForget(revision: number): void;
}

export const NO_WATCH_HOLD: WatchHold = { after: Infinity, maxBytes: 0, onForget: () => undefined };

/** Whether the journal's oldest change, which has already been compacted, must stay in memory for a watch. */
export function isHeld(journal: Journal, { after, maxBytes }: WatchHold): boolean {
  if (journal.revisionAt(journal.start) <= after) return false;
  return journal.passedCost + (journal.horizon - journal.start) * CHANGE_OVERHEAD_BYTES <= maxBytes;
}
